"""What all parts share: the proxies, the origin, the load generators, processes and the machine."""
