files: /proc/self/cwd/www
domains: web1.example.com
