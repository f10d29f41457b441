"""The measurements. Each is a command of `run`."""
