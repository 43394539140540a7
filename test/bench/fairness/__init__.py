"""Measures how much one greedy client delays the others; see compare_fairness.py."""
