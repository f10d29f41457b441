files: /proc/self/cwd/www/wiki
domains: wiki.example.com
password: "anna:$2b$10$t7V6Zga8zqym/ZLTlUCtAuy13aenpRO0x7rCkbAb267OSc5mvTqOe"
