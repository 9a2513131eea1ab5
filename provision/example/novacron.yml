plugin: novacron.cluster.vms
connection: agent
