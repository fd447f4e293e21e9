- name: Create the user
  ansible.builtin.user: {name: trestle, system: true, home: /var/lib/trestle, create_home: false, shell: /usr/sbin/nologin}

- name: Create the configuration directory
  ansible.builtin.file: {path: /etc/trestle, state: directory, mode: "0755"}

- name: Copy the cluster's secret
  ansible.builtin.copy: {src: secrets/cluster, dest: /etc/trestle/cluster.secret, owner: trestle, mode: "0400"}
  diff: false

# With the package's own file, a reboot after an interrupted run would start a node that knows no cluster.
- name: Give a new machine its configuration
  ansible.builtin.template: {src: trestle.conf.j2, dest: /etc/trestle/trestle.conf, group: trestle, mode: "0640", force: false}

- name: Copy the package
  ansible.builtin.copy: {src: "{{ trestle_package }}", dest: /var/cache/trestle.deb, mode: "0644"}
  register: package

- name: Install or upgrade the package, without starting anything
  ansible.builtin.apt: {deb: /var/cache/trestle.deb, policy_rc_d: 101}
  register: installation
  when: not ansible_check_mode

# A connector keeps running, because its restart would end calls.
- name: Restart a call bridge, relay or edge on this machine
  ansible.builtin.shell: >-
    for unit in trestle-bridge trestle-turn trestle-edge; do
    ! systemctl --quiet is-active $unit || systemctl restart $unit || exit; done
  when: installation is changed

- ansible.builtin.import_tasks: forbid-new-cluster.yml
  when: trestle_formed_record is file or trestle_backup is defined

# The template's option "validate" would check a file in another directory, in which relative paths lead nowhere.
- name: Check the configuration before it replaces the working one
  when: not (ansible_check_mode and package is changed)
  check_mode: false
  block:
    - name: Write a draft
      ansible.builtin.template: {src: trestle.conf.j2, dest: /etc/trestle/draft.conf, group: trestle, mode: "0640"}
      changed_when: false
      diff: false

    - name: Check the draft
      ansible.builtin.shell: >-
        trap 'rm /etc/trestle/draft.conf' EXIT;
        cd / && runuser -u trestle -- trestle config check --config /etc/trestle/draft.conf
      changed_when: false

- name: Write the configuration
  ansible.builtin.template: {src: trestle.conf.j2, dest: /etc/trestle/trestle.conf, group: trestle, mode: "0640", backup: true}

- name: Start the node
  ansible.builtin.systemd: {name: trestle, state: started, enabled: true}
  when: not (ansible_check_mode and package is changed)

# Unlike a handler, this also completes an interrupted run. The node creates its socket when it starts.
- name: Find files that are newer than the running node
  ansible.builtin.command: find /etc/trestle/trestle.conf /usr/lib/trestle/bin/trestle -cnewer /var/lib/trestle/admin.sock
  register: newer
  changed_when: false

- name: Restart the node in its turn, and end the relayed calls that outlast {{ trestle_drain | default("60s") }}
  ansible.builtin.command: trestle node restart --drain {{ trestle_drain | default("60s") }}
  register: restart
  when: not ansible_check_mode and (newer.stdout != "" or "incompleteHere" in works.stdout)
