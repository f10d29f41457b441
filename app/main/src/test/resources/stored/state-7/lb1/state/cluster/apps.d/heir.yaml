files: /proc/self/cwd/www/heir
domains: wiki.example.com
paths: /heir
strip-prefix: "true"
