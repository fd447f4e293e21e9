- name: Wait until the node works
  ansible.builtin.shell: "{{ trestle_works }}"
  register: answer
  until: answer.rc == 0
  retries: "{{ trestle_retries }}"
  delay: 3
  changed_when: false

- name: Report the relayed calls that have ended
  ansible.builtin.debug: {msg: "{{ restart.stdout }}. To wait longer for such calls, raise trestle_drain."}
  when: restart is defined and restart.stdout | default('') is search('relayed call')

- name: Report the call bridges that have not followed the restart
  ansible.builtin.debug: {msg: "{{ restart.stdout }}"}
  when: restart is defined and restart.stdout | default('') is search('The call bridge')
