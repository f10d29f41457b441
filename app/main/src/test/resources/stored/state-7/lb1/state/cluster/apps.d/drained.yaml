files: /proc/self/cwd/www/drained
domains: drained.example.com
