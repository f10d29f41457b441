files: /usr/share
domains: share.example.com
