# The first node restores the cluster. The others join it, and then restore their own certificates and local settings.
- name: Restore the backup
  vars:
    directory: /var/cache/trestle-restore
    first: "{{ inventory_hostname == ansible_play_hosts_all[0] }}"
  block:
    - name: Create a directory for the backup
      ansible.builtin.file: {path: "{{ directory }}", state: directory, mode: "0700"}
      changed_when: false

    - name: Copy the backup and its passphrase
      ansible.builtin.copy: {src: "{{ item.value }}", dest: "{{ directory }}/{{ item.key }}", mode: "0600"}
      with_dict: {cluster.bak: "{{ trestle_backup }}", passphrase: secrets/backup}
      changed_when: false
      diff: false

    - name: Restore the cluster
      <<: &restore
        ansible.builtin.command: trestle backup restore {{ directory }}/cluster.bak --password-file {{ directory }}/passphrase --json
        register: restored
        changed_when: restored.rc == 0
        failed_when: restored.rc != 0 and "has already been restored" not in restored.stdout
      when: first

    - ansible.builtin.import_tasks: wait.yml

    - name: Restore the other nodes
      <<: *restore
      throttle: 1
      when: not first
  always:
    - name: Remove the copies
      ansible.builtin.file: {path: "{{ directory }}", state: absent}
      changed_when: false
