# Deploys the same site as the kit, with Ansible's best practices for speed. The variables of each host come
# from bench/playbook_hosts.py. All hosts run the same tasks in parallel, so that no group waits for
# another. The playbook only produces the end state: it has no lock, test visitors or rollback.

- name: Configure all hosts
  hosts: all
  become: true
  gather_facts: false
  tasks:
    - name: Install the packages of each host's role
      ansible.builtin.apt:
        name: "{{ packages }}"
        install_recommends: false
        update_cache: true
        # A bare host has no package lists yet.
        cache_valid_time: 604800

    - name: Create the app's system user
      when: "'app' in group_names"
      ansible.builtin.user:
        name: "{{ app_name }}"
        system: true
        home: "{{ home }}"
        create_home: false
        shell: /usr/sbin/nologin

    - name: Create the folders
      ansible.builtin.file:
        path: "{{ item.path }}"
        state: directory
        owner: "{{ item.owner }}"
        group: "{{ item.group }}"
        mode: "{{ item.mode }}"
      loop: "{{ folders }}"
      loop_control: { label: "{{ item.path }}" }

    # Files that must wait for the rolling restart are only compared here, and placed later.
    - name: Place the files
      ansible.builtin.copy:
        src: "{{ item.source }}"
        dest: "{{ item.path }}"
        owner: "{{ item.owner }}"
        group: "{{ item.group }}"
        mode: "{{ item.mode }}"
      check_mode: "{{ item.waits }}"
      diff: false
      loop: "{{ files }}"
      loop_control: { label: "{{ item.path }}" }
      register: placed
      notify: Reload or restart the service

    - name: Place the links
      ansible.builtin.file:
        path: "{{ item.path }}"
        src: "{{ item.target | default(omit) }}"
        state: "{{ 'link' if item.target is defined else 'absent' }}"
        # The link's target, the release, is unpacked later.
        force: true
        follow: false
      check_mode: "{{ item.waits }}"
      loop: "{{ links }}"
      loop_control: { label: "{{ item.path }}" }
      register: linked
      notify: Reload or restart the service

    - name: Find the hosts with changes for the rolling restart
      when: (placed.results + linked.results) | selectattr('item.waits') | selectattr('changed') | list | length > 0
      ansible.builtin.group_by:
        key: due

    - name: Start and enable the services
      when: inventory_hostname not in groups.due | default([])
      ansible.builtin.systemd_service:
        name: "{{ service }}"
        state: started
        enabled: true

  handlers:
    - name: Reload or restart the service
      when: inventory_hostname not in groups.due | default([])
      ansible.builtin.systemd_service:
        name: "{{ service }}"
        daemon_reload: true
        state: "{{ 'reloaded' if 'lb' in group_names else 'restarted' }}"

- name: Unpack a new release
  hosts: app:&due
  become: true
  gather_facts: false
  tasks:
    - name: Upload the JAR
      when: linked is changed
      ansible.builtin.copy:
        src: "{{ jar }}"
        dest: "{{ incoming }}"
        mode: "0644"

    - name: Unpack the JAR for a fast start
      when: linked is changed
      ansible.builtin.script:
        cmd: unpack.sh
        creates: "{{ release_folder }}/SHA256SUMS"
      environment: "{{ unpacking }}"

- name: Restart the app servers one by one
  hosts: app:&due
  become: true
  gather_facts: false
  serial: 1
  vars:
    # Without a previous release there are no visitors.
    serves: "{{ linked.results[0].state is defined }}"
    differing: "{{ placed.results | selectattr('item.waits') | selectattr('changed') | map(attribute='item') | list }}"
    lines: "/server {{ server | regex_escape }} /"
  tasks:
    - name: Take the server out of rotation
      when: serves
      ansible.builtin.shell:
        cmd: "sed -i '{{ lines }}{/ down;/!s/;/ down;/}' {{ upstream_file }} && systemctl reload nginx"
      delegate_to: "{{ item }}"
      loop: "{{ groups.lb }}"

    - name: Wait for open requests to finish
      when: serves
      ansible.builtin.wait_for:
        host: 0.0.0.0
        port: "{{ server.split(':') | last }}"
        state: drained
        active_connection_states: [ESTABLISHED]

    - name: Place the files that require a restart
      ansible.builtin.copy:
        src: "{{ item.source }}"
        dest: "{{ item.path }}"
        owner: "{{ item.owner }}"
        group: "{{ item.group }}"
        mode: "{{ item.mode }}"
      diff: false
      loop: "{{ differing }}"
      loop_control: { label: "{{ item.path }}" }

    - name: Switch to the new release
      when: linked is changed
      ansible.builtin.file:
        path: "{{ item.path }}"
        src: "{{ item.target }}"
        state: link
      loop: "{{ links | selectattr('waits') | list }}"
      loop_control: { label: "{{ item.path }}" }

    - name: Restart the app
      ansible.builtin.systemd_service:
        name: "{{ service }}"
        daemon_reload: true
        state: restarted
        enabled: true

    - name: Wait until the app is ready
      ansible.builtin.command:
        cmd: timeout 120 sh -c 'until curl -sf -o /dev/null --max-time 2 {{ readiness }}; do sleep 0.25; done'
      changed_when: false

    - name: Put the server back into rotation
      when: serves
      ansible.builtin.shell:
        cmd: "sed -i '{{ lines }}s/ down;/;/' {{ upstream_file }} && systemctl reload nginx"
      delegate_to: "{{ item }}"
      loop: "{{ groups.lb }}"

- name: Switch the load balancing once every server keeps its sessions in Redis
  hosts: lb:&due
  become: true
  gather_facts: false
  vars:
    differing: "{{ placed.results | selectattr('item.waits') | selectattr('changed') | map(attribute='item') | list }}"
  tasks:
    - name: Place the remaining files
      ansible.builtin.copy:
        src: "{{ item.source }}"
        dest: "{{ item.path }}"
        owner: "{{ item.owner }}"
        group: "{{ item.group }}"
        mode: "{{ item.mode }}"
      loop: "{{ differing }}"
      loop_control: { label: "{{ item.path }}" }

    - name: Reload nginx
      ansible.builtin.systemd_service:
        name: "{{ service }}"
        daemon_reload: true
        state: reloaded
        enabled: true
