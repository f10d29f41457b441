files: /proc/self/cwd/www/shop
domains: shop.example.com
