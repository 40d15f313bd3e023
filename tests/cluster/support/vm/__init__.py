"""Virtual machines under QEMU, for the tests of deployments_test.py."""
