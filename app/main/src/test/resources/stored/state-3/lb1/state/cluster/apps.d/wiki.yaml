files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$tpXqR7uWp/P7Rt0kiENuse4fdCj.I1pZLiMJAQ7Ui74tqX6QrPZW."
