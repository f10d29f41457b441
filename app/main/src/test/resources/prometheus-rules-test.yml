# Tests of the alert rules: promtool test rules FILE
rule_files:
  - ../../../../dist/monitoring/prometheus-rules.yml
evaluation_interval: 1m
tests:
  - name: all is well
    interval: 1m
    input_series:
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.7:80", instance="a", state="fit"}'
        values: '1x120'
      # An operator has taken it out of service. Its clients notice.
      - series: 'scrimp_backend_state{app="shop", backend="10.0.0.8:80", instance="a", state="fit"}'
        values: '0x120'
      - series: 'scrimp_backend_state{app="shop", backend="10.0.0.8:80", instance="a", state="disabled"}'
        values: '1x120'
      - series: 'scrimp_backend_state{app="shop", backend="10.0.0.8:80", instance="a", state="ejected"}'
        values: '1x120'
      - series: 'scrimp_errors_total{app="shop", cause="no-endpoint", instance="a"}'
        values: '0+5x120'
      - series: 'scrimp_requests_total{app="blog", code_class="2xx", instance="a", listener="443"}'
        values: '0+1000x120'
      - series: 'scrimp_requests_total{app="blog", code_class="5xx", instance="a", listener="443"}'
        values: '0+10x120'
      - series: 'scrimp_certificate_expiry_seconds{certificate="acme", instance="a"}'
        values: '5000000-60x120'
      - series: 'scrimp_members{instance="a", role="load-balancer"}'
        values: '1x20 2x100'
    alert_rule_test:
      - {eval_time: 2h, alertname: ScrimpApplicationDown}
      - {eval_time: 2h, alertname: ScrimpApplicationErrors}
      - {eval_time: 2h, alertname: ScrimpEndpointDown}
      - {eval_time: 2h, alertname: ScrimpCertificateNotRenewed}
      - {eval_time: 2h, alertname: ScrimpLoadBalancerLost}
  - name: everything is broken
    interval: 1m
    input_series:
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.7:80", instance="a", state="fit"}'
        values: '0x120'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.7:80", instance="a", state="ejected"}'
        values: '1x120'
      - series: 'scrimp_errors_total{app="shop", cause="no-endpoint", instance="a"}'
        values: '0+5x120'
      - series: 'scrimp_requests_total{app="blog", code_class="2xx", instance="a", listener="443"}'
        values: '0+90x120'
      - series: 'scrimp_requests_total{app="blog", code_class="5xx", instance="a", listener="443"}'
        values: '0+10x120'
      - series: 'scrimp_certificate_expiry_seconds{certificate="acme", instance="a"}'
        values: '93600-60x120'
      - series: 'scrimp_members{instance="a", role="load-balancer"}'
        values: '2x100 1x20'
    alert_rule_test:
      - eval_time: 2h
        alertname: ScrimpApplicationDown
        exp_alerts:
          - exp_labels: {app: blog, instance: a, severity: critical}
            exp_annotations:
              summary: blog has no usable endpoint
              description: Clients of a get errors. Run 'scrimp doctor' there to find the cause.
          - exp_labels: {app: shop, instance: a, severity: critical}
            exp_annotations:
              summary: shop has no usable endpoint
              description: Clients of a get errors. Run 'scrimp doctor' there to find the cause.
      - eval_time: 2h
        alertname: ScrimpApplicationErrors
        exp_alerts:
          - exp_labels: {app: blog, severity: critical}
            exp_annotations:
              summary: 10% of the requests to blog fail
              description: scrimp_errors_total shows the causes that the load balancer found. Other errors come from the application.
      - eval_time: 2h
        alertname: ScrimpEndpointDown
        exp_alerts:
          - exp_labels: {app: blog, backend: "10.0.0.7:80", severity: warning}
            exp_annotations:
              summary: 10.0.0.7:80 of blog gets no requests
              description: The endpoint is failing or not responding. The other endpoints have taken over its load.
      - eval_time: 2h
        alertname: ScrimpCertificateNotRenewed
        exp_alerts:
          - exp_labels: {certificate: acme, severity: warning}
            exp_annotations:
              summary: The certificate acme expires in 1d 0h 0m 0s
              description: "Run 'scrimp status' to see why it was not renewed."
      - eval_time: 2h
        alertname: ScrimpLoadBalancerLost
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A load balancer has left the cluster
              description: 1 in the cluster now. There were more within the last hour.
  # Recorded at two load balancers. Both servers of an application stop in minute 4 and start in minute 25. From minute 13 to 18, an operator
  # closes the application. One load balancer notices later than the other that a server is back.
  - name: an application fails, is closed for maintenance, still fails after that, and is mended
    interval: 1m
    input_series:
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.11:8082", instance="10.0.0.1:9494", state="ejected"}'
        values: '_x4 1x21 stale _x8'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.11:8082", instance="10.0.0.1:9494", state="fit"}'
        values: '1x3 0x21 1x8'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.11:8082", instance="10.0.0.2:9494", state="ejected"}'
        values: '_x4 1x21 stale _x8'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.11:8082", instance="10.0.0.2:9494", state="fit"}'
        values: '1x3 0x21 1x8'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.12:8082", instance="10.0.0.1:9494", state="ejected"}'
        values: '_x4 1x21 stale _x8'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.12:8082", instance="10.0.0.1:9494", state="fit"}'
        values: '1x3 0x21 1x8'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.12:8082", instance="10.0.0.2:9494", state="ejected"}'
        values: '_x4 1x27 stale _x2'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.12:8082", instance="10.0.0.2:9494", state="fit"}'
        values: '1x3 0x27 1x2'
      - series: 'scrimp_maintenance{app="blog", instance="10.0.0.1:9494"}'
        values: '_x13 1x5 stale _x15'
      - series: 'scrimp_maintenance{app="blog", instance="10.0.0.2:9494"}'
        values: '_x13 1x5 stale _x15'
      - series: 'scrimp_errors_total{app="blog", cause="maintenance", instance="10.0.0.1:9494"}'
        values: '_x13 20 47 70 99 136 164 172x15'
      - series: 'scrimp_errors_total{app="blog", cause="maintenance", instance="10.0.0.2:9494"}'
        values: '_x13 21 55 84 124 153 173 194x15'
      - series: 'scrimp_errors_total{app="blog", cause="no-endpoint", instance="10.0.0.1:9494"}'
        values: '_x5 4 8 12 15 19 23x24'
      - series: 'scrimp_errors_total{app="blog", cause="no-endpoint", instance="10.0.0.2:9494"}'
        values: '_x5 4 8 11 15 17 20 24x23'
      - series: 'scrimp_requests_total{app="blog", code_class="2xx", instance="10.0.0.1:9494", listener="8080"}'
        values: '47 80 108 135 144x21 161 189 224 255 298 331 365 398 426'
      - series: 'scrimp_requests_total{app="blog", code_class="2xx", instance="10.0.0.2:9494", listener="8080"}'
        values: '3 28 59 83 96x21 117 142 181 205 244 262 292 332 369'
      - series: 'scrimp_requests_total{app="blog", code_class="5xx", instance="10.0.0.1:9494", listener="8080"}'
        values: '0x4 4 8 12 15 19 35 62 81 114 141 164 193 230 258 277 315 344 368 397 429 463 473x8'
      - series: 'scrimp_requests_total{app="blog", code_class="5xx", instance="10.0.0.2:9494", listener="8080"}'
        values: '0x4 4 8 11 15 17 20 57 90 123 157 186 226 255 275 305 329 343 360 390 422 453 473x8'
    alert_rule_test:
      - eval_time: 3m
        alertname: ScrimpApplicationDown
      - eval_time: 10m
        alertname: ScrimpApplicationDown
        exp_alerts:
          - exp_labels: {app: blog, instance: "10.0.0.1:9494", severity: critical}
            exp_annotations:
              summary: blog has no usable endpoint
              description: Clients of 10.0.0.1:9494 get errors. Run 'scrimp doctor' there to find the cause.
          - exp_labels: {app: blog, instance: "10.0.0.2:9494", severity: critical}
            exp_annotations:
              summary: blog has no usable endpoint
              description: Clients of 10.0.0.2:9494 get errors. Run 'scrimp doctor' there to find the cause.
      - eval_time: 16m
        alertname: ScrimpApplicationDown
      - eval_time: 22m
        alertname: ScrimpApplicationDown
        exp_alerts:
          - exp_labels: {app: blog, instance: "10.0.0.1:9494", severity: critical}
            exp_annotations:
              summary: blog has no usable endpoint
              description: Clients of 10.0.0.1:9494 get errors. Run 'scrimp doctor' there to find the cause.
          - exp_labels: {app: blog, instance: "10.0.0.2:9494", severity: critical}
            exp_annotations:
              summary: blog has no usable endpoint
              description: Clients of 10.0.0.2:9494 get errors. Run 'scrimp doctor' there to find the cause.
      - eval_time: 28m
        alertname: ScrimpApplicationDown
      - eval_time: 3m
        alertname: ScrimpApplicationErrors
      - eval_time: 12m
        alertname: ScrimpApplicationErrors
        exp_alerts:
          - exp_labels: {app: blog, severity: critical}
            exp_annotations:
              summary: 100% of the requests to blog fail
              description: scrimp_errors_total shows the causes that the load balancer found. Other errors come from the application.
      - eval_time: 18m
        alertname: ScrimpApplicationErrors
      - eval_time: 25m
        alertname: ScrimpApplicationErrors
        exp_alerts:
          - exp_labels: {app: blog, severity: critical}
            exp_annotations:
              summary: 100% of the requests to blog fail
              description: scrimp_errors_total shows the causes that the load balancer found. Other errors come from the application.
      - eval_time: 34m
        alertname: ScrimpApplicationErrors
      - eval_time: 12m
        alertname: ScrimpEndpointDown
      - eval_time: 24m
        alertname: ScrimpEndpointDown
      - eval_time: 30m
        alertname: ScrimpEndpointDown
        exp_alerts:
          - exp_labels: {app: blog, backend: "10.0.0.12:8082", severity: warning}
            exp_annotations:
              summary: 10.0.0.12:8082 of blog gets no requests
              description: The endpoint is failing or not responding. The other endpoints have taken over its load.
      - eval_time: 33m
        alertname: ScrimpEndpointDown
  - name: one of two endpoints is drained, and the other one fails
    interval: 1m
    input_series:
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.11:8082", instance="a", state="fit"}'
        values: '0x20 1x20'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.11:8082", instance="a", state="draining"}'
        values: '1x20 stale _x20'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.12:8082", instance="a", state="fit"}'
        values: '1x5 0x35'
      - series: 'scrimp_backend_state{app="blog", backend="10.0.0.12:8082", instance="a", state="ejected"}'
        values: '_x6 1x34'
    alert_rule_test:
      - {eval_time: 4m, alertname: ScrimpApplicationDown}
      - eval_time: 10m
        alertname: ScrimpApplicationDown
        exp_alerts:
          - exp_labels: {app: blog, instance: a, severity: critical}
            exp_annotations:
              summary: blog has no usable endpoint
              description: Clients of a get errors. Run 'scrimp doctor' there to find the cause.
      - {eval_time: 25m, alertname: ScrimpApplicationDown}
  - name: a six-day certificate raises an alert only on its last day
    interval: 1m
    input_series:
      - series: 'scrimp_certificate_expiry_seconds{certificate="acme-short-lived", instance="a"}'
        values: '172800x90 43200x90'
    alert_rule_test:
      - {eval_time: 90m, alertname: ScrimpCertificateNotRenewed}
      - eval_time: 170m
        alertname: ScrimpCertificateNotRenewed
        exp_alerts:
          - exp_labels: {certificate: acme-short-lived, severity: warning}
            exp_annotations:
              summary: The certificate acme-short-lived expires in 12h 0m 0s
              description: "Run 'scrimp status' to see why it was not renewed."
  - name: a certificate is renewed late, and a load balancer comes back
    interval: 1m
    input_series:
      - series: 'scrimp_certificate_expiry_seconds{certificate="chain.pem", instance="a"}'
        values: '606600-60x119 7776000-60x10'
      - series: 'scrimp_members{instance="a", role="load-balancer"}'
        values: '2x20 1x20 2x90'
    alert_rule_test:
      - {eval_time: 60m, alertname: ScrimpCertificateNotRenewed}
      - eval_time: 119m
        alertname: ScrimpCertificateNotRenewed
        exp_alerts:
          - exp_labels: {certificate: chain.pem, severity: warning}
            exp_annotations:
              summary: The certificate chain.pem expires in 6d 22h 31m 0s
              description: "Run 'scrimp status' to see why it was not renewed."
      - {eval_time: 122m, alertname: ScrimpCertificateNotRenewed}
      - {eval_time: 20m, alertname: ScrimpLoadBalancerLost}
      - eval_time: 30m
        alertname: ScrimpLoadBalancerLost
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A load balancer has left the cluster
              description: 1 in the cluster now. There were more within the last hour.
      - {eval_time: 45m, alertname: ScrimpLoadBalancerLost}
  - name: the database is gone for twenty minutes
    interval: 1m
    input_series:
      - series: 'scrimp_config_way{instance="a", way="push"}'
        values: '1x20 0x20 1x20'
      - series: 'scrimp_config_way{instance="a", way="copy"}'
        values: '0x20 1x20 0x20'
    alert_rule_test:
      - {eval_time: 23m, alertname: ScrimpDatabaseNotPushing}
      - eval_time: 30m
        alertname: ScrimpDatabaseNotPushing
        exp_alerts:
          - exp_labels: {instance: a, severity: warning, way: push}
            exp_annotations:
              summary: The database does not push its changes to a
              description: The load balancer is still serving. Run 'scrimp status' there to see the cause.
      - {eval_time: 45m, alertname: ScrimpDatabaseNotPushing}
