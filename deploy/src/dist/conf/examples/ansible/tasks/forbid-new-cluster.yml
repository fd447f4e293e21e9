# The option matters only at a start. It has its own file, so that it causes no restart.
- name: Forbid a new cluster
  ansible.builtin.copy: {content: "trestle.cluster.allow-new = false\n", dest: /etc/trestle/formed.conf, mode: "0644"}
