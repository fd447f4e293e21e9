# How often the playbook asks a node whether it works, at intervals of 3 s.
trestle_retries: 60

# How long each restart waits for the calls that its node relays, such as 1h. It ends those that remain, and says how many.
trestle_drain: 60s

# This file exists once the cluster has been formed.
trestle_formed_record: "{{ inventory_file }}.formed"

# This command succeeds if the node serves, and has lost no service in its last restart.
trestle_works: "xmpp cluster status --check && ! trestle node restart-slot status --json | grep incompleteHere"
