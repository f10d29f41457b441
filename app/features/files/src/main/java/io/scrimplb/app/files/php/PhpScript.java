package io.scrimplb.app.files.php;

/**
 * A script that answers a request. All paths are decoded, and have one character per byte.
 *
 * @param root the absolute path at which php-fpm sees the document root
 * @param name the path of the script below the root, with a leading slash
 * @param pathInfo the part of the request's path that follows the name, or an empty string
 */
public record PhpScript(String root, String name, String pathInfo) {}
