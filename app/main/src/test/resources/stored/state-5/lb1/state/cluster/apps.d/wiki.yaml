files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$BfE5.PcUFIZPdjGTkOCstuFnZ2/fq.sxZAopFdp4BB9RCijfv3EmC"
