"""Machines with real systemd, and Debian packages to install on them."""
