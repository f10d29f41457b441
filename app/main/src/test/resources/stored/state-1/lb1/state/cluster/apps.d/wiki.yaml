files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$uQQa0F1dtV..9y0yBjrk1uFBchtEMgU33JscqpUZ7yERXCCGqG2Ou"
