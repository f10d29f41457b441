# Alert rules for Prometheus. Add this file to rule_files in prometheus.yml.
# They are silent about endpoints that an operator took out of service and about applications in maintenance.
groups:
  - name: scrimp-lb
    rules:
      - alert: ScrimpApplicationDown
        expr: |
          (
            sum by (app, instance) (scrimp_backend_state{state=~"fit|held|sleeping"}) == 0
            or sum by (app, instance) (rate(scrimp_errors_total{cause="no-endpoint"}[5m])) > 0
          )
          unless
            count by (app, instance) (max by (app, backend, instance) (scrimp_backend_state{state=~"disabled|draining"}) > 0)
            == count by (app, instance) (scrimp_backend_state{state="fit"})
          unless on (app, instance) scrimp_maintenance
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.app }} has no usable endpoint"
          description: "Clients of {{ $labels.instance }} get errors. Run 'scrimp doctor' there to find the cause."

      - alert: ScrimpApplicationErrors
        expr: |
          (
            sum by (app) (rate(scrimp_requests_total{code_class="5xx"}[5m]))
            - (
              sum by (app) (rate(scrimp_errors_total{cause="maintenance"}[5m]))
              or 0 * sum by (app) (rate(scrimp_requests_total[5m]))
            )
          ) / sum by (app) (rate(scrimp_requests_total[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.app }} fail"
          description: "scrimp_errors_total shows the causes that the load balancer found. Other errors come from the application."

      - alert: ScrimpEndpointDown
        expr: |
          max by (app, backend) (scrimp_backend_state{state=~"ejected|unhealthy|suspected"}) > 0
          unless max by (app, backend) (scrimp_backend_state{state=~"disabled|draining"}) > 0
          unless on (app) scrimp_maintenance
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.backend }} of {{ $labels.app }} gets no requests"
          description: "The endpoint is failing or not responding. The other endpoints have taken over its load."

      - alert: ScrimpCertificateNotRenewed
        expr: >-
          min by (certificate) (scrimp_certificate_expiry_seconds{certificate!="acme-short-lived"}) < 7 * 86400
          or min by (certificate) (scrimp_certificate_expiry_seconds) < 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The certificate {{ $labels.certificate }} {{ if ge $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "Run 'scrimp status' to see why it was not renewed."

      - alert: ScrimpLoadBalancerLost
        expr: |
          max(scrimp_members{role="load-balancer"})
          < max(max_over_time(scrimp_members{role="load-balancer"}[1h]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A load balancer has left the cluster"
          description: "{{ $value }} in the cluster now. There were more within the last hour."

      - alert: ScrimpDatabaseNotPushing
        expr: scrimp_config_way{way="push"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The database does not push its changes to {{ $labels.instance }}"
          description: "The load balancer is still serving. Run 'scrimp status' there to see the cause."
