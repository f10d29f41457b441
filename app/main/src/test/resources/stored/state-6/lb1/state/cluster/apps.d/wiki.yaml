files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$4A/4bP9LbhU2H4TsvlJTAeY0MozZWqqoMJrYrjZY6u927WqKF15oi"
