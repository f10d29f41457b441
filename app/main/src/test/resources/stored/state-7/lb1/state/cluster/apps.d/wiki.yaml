files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$FT8fqW7v.yfMd7D1BJmEJOdysHxDkMA3mDDvpK6g.8SVU6gXXYxs6"
