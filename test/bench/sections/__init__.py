"""One module for each table of ../measure.py. Its function `measure` yields the figures."""
