"""Real nodes in real processes, for the cluster tests and the demo. Needs Python's standard library only."""
