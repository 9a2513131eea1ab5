- name: Tell the web servers where their database is
  hosts: group_web
  gather_facts: false
  tasks:
    - name: Write the configuration
      ansible.builtin.copy:
        dest: /etc/shop.conf
        content: "database = {{ hostvars[groups.label_app_db[0]].novacron.dnsName }}:5432\n"
        mode: "0644"
