files: /proc/self/cwd/www/portal
listen-port: 18443
domains: portal.example.com
