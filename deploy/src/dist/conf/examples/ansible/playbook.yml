# Deploys, changes and upgrades a cluster. The nodes take turns to restart, so all hosts can run in parallel.
#   ansible-playbook -i inventory.ini playbook.yml -e trestle_package=trestle_VERSION_all.deb
- name: Run the nodes
  hosts: trestle
  become: true
  gather_facts: false
  tasks:
    # The files come before the package, so that a new node knows its cluster when it first starts.
    - name: Create the user
      ansible.builtin.user: {name: trestle, system: true, home: /var/lib/trestle, create_home: false, shell: /usr/sbin/nologin}

    - name: Create the configuration directory
      ansible.builtin.file: {path: /etc/trestle, state: directory, mode: "0755"}

    - name: Copy the cluster's secret
      ansible.builtin.copy: {src: secrets/cluster, dest: /etc/trestle/cluster.secret, owner: trestle, mode: "0400"}
      diff: false

    - name: Write the configuration
      ansible.builtin.template: {src: trestle.conf.j2, dest: /etc/trestle/trestle.conf, group: trestle, mode: "0640"}

    - name: Copy the package
      ansible.builtin.copy: {src: "{{ trestle_package }}", dest: /var/cache/trestle.deb, mode: "0644"}

    - name: Install or upgrade the package
      ansible.builtin.apt: {deb: /var/cache/trestle.deb}

    - name: Start the node
      ansible.builtin.systemd: {name: trestle, state: started, enabled: true}

    # Unlike a handler, this also completes an interrupted run. The node creates its socket when it starts.
    - name: Find files that are newer than the running node
      ansible.builtin.command: find /etc/trestle/trestle.conf /usr/lib/trestle/bin/trestle -cnewer /var/lib/trestle/admin.sock
      register: newer
      changed_when: false
      check_mode: false

    # If one node does not come back, the others get no slot and keep running.
    - name: Restart the node in its turn
      ansible.builtin.shell: trestle node restart-slot take && systemctl restart trestle
      when: newer.stdout != ""

- name: Configure the cluster
  hosts: trestle
  become: true
  gather_facts: false
  tasks:
    - name: Wait until all nodes are up
      ansible.builtin.command: xmpp cluster status --check --json
      register: status
      until: status.rc == 0 and (status.stdout | from_json).quorum.up >= groups.trestle | length
      retries: 60
      delay: 3
      changed_when: false
      check_mode: false

    - name: Copy the settings and their secrets
      ansible.builtin.copy: {src: "{{ item }}", dest: /etc/trestle/, mode: "0600", directory_mode: "0700"}
      loop: [settings.conf, secrets]
      diff: false
      run_once: true

    - name: Apply the settings
      ansible.builtin.command: trestle settings apply /etc/trestle/settings.conf --json
      register: applied
      changed_when: applied.rc == 0 and (applied.stdout | from_json).changed
      run_once: true
