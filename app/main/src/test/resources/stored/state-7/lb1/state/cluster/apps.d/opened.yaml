files: /proc/self/cwd/www/opened
domains: opened.example.com
public: true
