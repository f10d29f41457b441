"""The program `compat`, which runs ordinary applications behind each proxy."""
