# Deploys, changes, upgrades and restores a cluster. A bad change stops at the first node.
#   ansible-playbook -i inventory.ini playbook.yml -e trestle_package=trestle_VERSION_all.deb
# An unreachable machine drops out in the first play, and the others continue.
- name: Examine the machines
  hosts: trestle
  become: true
  gather_facts: false
  tasks:
    - name: Ask whether the node works
      ansible.builtin.shell: "{{ trestle_works }}"
      register: works
      changed_when: false
      failed_when: works.rc is not defined
      check_mode: false

    - name: Select the reachable machines
      ansible.builtin.group_by: {key: trestle_reachable}
      changed_when: false

# These nodes come first, because the others do not restart until they work.
- name: Start the new nodes, and repair the broken ones
  hosts: trestle:&trestle_reachable
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    # The releases before 1.0.0 report no version.
    - name: Refuse a rolling upgrade below feature level 13
      ansible.builtin.fail:
        msg: >-
          Nothing was changed: a rolling upgrade to this release needs feature level 13, and this cluster is below it.
          Either run 1.7.0 on every node, and remove the members that do not return, until "xmpp cluster status" shows that level.
          Or take a backup, run "systemctl stop trestle" on all machines, and run the playbook again.
      when:
        - works.stdout is search('Quorum. [0-9]+ of [2-9] up')
        - works.stdout is search('Feature level. ([1-9]|1[0-2])[^0-9]|Version of .* 1[.][0-6][.]') or 'Version of' not in works.stdout

    - ansible.builtin.include_tasks: tasks/node.yml
      when: works.rc != 0

    - ansible.builtin.include_tasks: tasks/restore.yml
      when: trestle_backup is defined and not ansible_check_mode

    - ansible.builtin.include_tasks: tasks/wait.yml
      when: works.rc != 0 and not ansible_check_mode

- name: Change the working nodes, one at a time
  hosts: trestle:&trestle_reachable
  become: true
  gather_facts: false
  serial: 1
  tasks:
    - ansible.builtin.include_tasks: tasks/node.yml
      when: works.rc == 0

    - ansible.builtin.include_tasks: tasks/wait.yml
      when: works.rc == 0 and restart is changed

- name: Configure the cluster
  hosts: trestle:&trestle_reachable
  become: true
  gather_facts: false
  tasks:
    - name: Wait until the reachable nodes are up
      ansible.builtin.command: xmpp cluster status --check --json
      register: status
      until: status.rc == 0 and (status.stdout | from_json).quorum.up >= ansible_play_hosts | length
      retries: "{{ trestle_retries }}"
      delay: 3
      changed_when: false
      run_once: true
      when: not ansible_check_mode

    # The record is kept here, because it must outlive the machines.
    - name: Record that the cluster exists
      ansible.builtin.copy:
        content: "The cluster of this inventory has been formed, so machines without data do not form another one.\n"
        dest: "{{ trestle_formed_record }}"
        mode: "0644"
        force: false
      delegate_to: localhost
      vars: {ansible_become: false}
      run_once: true

    - ansible.builtin.import_tasks: tasks/forbid-new-cluster.yml

    # Only the new version can tell what it would do with the settings.
    - ansible.builtin.include_tasks: tasks/settings.yml
      when: inventory_hostname == ansible_play_hosts[0] and not (ansible_check_mode and package is changed)
