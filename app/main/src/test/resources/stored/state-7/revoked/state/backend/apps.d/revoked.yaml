files: /proc/self/cwd/www
domains: revoked.example.com
