files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$rTY0SbB0pXl/UAkvdoAcn.NPRfxySlr6ml9yAE19BiblsGsVOFMoi"
