"""The results file, and the tables and the chart that are made from it."""
