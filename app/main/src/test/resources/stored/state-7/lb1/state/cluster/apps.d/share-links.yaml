files: /proc/self/cwd/www/share-links
domains: wiki.example.com
paths: /links
strip-prefix: "true"
public: "true"
