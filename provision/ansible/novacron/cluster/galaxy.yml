namespace: novacron
name: cluster
version: 0.3.0
description: An inventory, a connection and a module for NovaCron. They call the program novacron.
readme: README.md
authors: [The NovaCron project]
license: [Apache-2.0]
