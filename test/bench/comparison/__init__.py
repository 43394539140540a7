"""Measures ZooKeeper and Conclave side by side; see measure.py."""
