files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$yzXstU904/AHKJQ3csOiuO0SUvx7Vzubyqf.vJgg4QQhElZt/E6Pe"
