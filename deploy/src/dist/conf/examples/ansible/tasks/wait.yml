- name: Wait until the node works
  ansible.builtin.shell: "{{ trestle_works }}"
  register: answer
  until: answer.rc == 0
  retries: "{{ trestle_retries }}"
  delay: 3
  changed_when: false
