files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$lF/fShww64qO0oNvG73N8eDYS/iXJOwqcYNHbMntEkhkQ34cbvuoC"
