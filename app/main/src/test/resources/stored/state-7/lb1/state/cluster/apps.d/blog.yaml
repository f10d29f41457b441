files: /proc/self/cwd/www/blog
domains: [blog.example.com, nas.lan, file.example.com, upload.example.com]
