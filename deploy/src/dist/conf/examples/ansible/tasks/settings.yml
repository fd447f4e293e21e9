- name: Create a directory for the settings, in memory
  ansible.builtin.tempfile: {state: directory, path: /run, prefix: trestle-settings.}
  register: copies
  changed_when: false
  check_mode: false

- name: Apply or compare the settings
  check_mode: false
  block:
    - name: Copy the settings and their secrets
      ansible.builtin.copy: {src: "{{ item }}", dest: "{{ copies.path }}/", mode: "0600", directory_mode: "0700"}
      loop: [settings.conf, secrets]
      changed_when: false
      diff: false

    - name: Apply the settings, and remove those that were deleted from the file
      ansible.builtin.command: >-
        trestle settings {{ "diff" if ansible_check_mode else "apply" }} {{ copies.path }}/settings.conf --prune-managed --json
      register: settings
      changed_when: settings.rc == 0 and (settings.stdout | from_json).changes != []
  always:
    - name: Remove the copies
      ansible.builtin.file: {path: "{{ copies.path }}", state: absent}
      changed_when: false

- name: Show the changes, the access that the file does not manage, and the access that was revoked by hand
  ansible.builtin.debug: {msg: "{{ (settings.stdout | from_json)[item] }}"}
  loop: [changes, remainingAccess, lockouts]
  when: (settings.stdout | from_json)[item] | default([]) != []
