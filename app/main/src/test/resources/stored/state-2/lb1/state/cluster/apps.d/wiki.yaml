files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$Z30/dJ2161scwOUqmkb4Reit9MakH6Ni7vBi84UaxpWCckmDQHw5e"
