package io.scrimplb.app.it.access;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A place at which {@link ProtectionIT} may publish a site. The site {@code a} has one server, the container {@code aa}.
 *
 * @param place a path prefix on {@code www.a.test}, or {@code *} for all of {@code *.a.test}. The prefix {@code /v1} is
 *     stripped on the way to the server
 */
record Route(String site, String place) {
    static final List<String> SITES = List.of("a", "b", "c", "d");

    /** Of the places that match a URL, the last one gets the request. */
    static final List<String> PLACES = List.of("*", "/", "/v1", "/admin", "/shop", "/shop/admin");

    static final List<Route> ALL = SITES.stream()
            .flatMap(site -> PLACES.stream().map(place -> new Route(site, place)))
            .toList();

    /** The route of the locks that apply to all applications. */
    static final Route EVERYWHERE = new Route("", "");

    record Url(String site, String host, String path) {
        /** Returns the URL that the server receives if {@code /v1} is defined. */
        Url stripped() {
            return withPath(path.replaceFirst("^/v1", ""));
        }

        /** Returns the usual spelling of the page that a server may answer with. */
        Url page() {
            return withPath(path.toLowerCase(Locale.ROOT).replace("/index.php", ""));
        }

        /** Returns the same path on the host that has all routes but the wildcard. */
        Url onWww() {
            return new Url(site, "www." + site + ".test", path);
        }

        Url withPath(String other) {
            return new Url(site, host, other);
        }

        @Override
        public String toString() {
            return host + path;
        }
    }

    /** Returns the routes that match a URL, the most specific one first. Each lies below the next, unless it is a top. */
    static List<Route> matching(Url url) {
        return ALL.stream()
                .filter(route -> route.matches(url))
                .sorted(Comparator.comparing(Route::precedence).reversed())
                .toList();
    }

    /** Returns whether nothing lies above this route. */
    boolean isTop() {
        return prefix().equals("/");
    }

    String domain() {
        return (place.equals("*") ? "*." : "www.") + site + ".test";
    }

    String prefix() {
        return place.equals("*") ? "/" : place;
    }

    boolean stripsPrefix() {
        return place.equals("/v1");
    }

    int precedence() {
        return PLACES.indexOf(place);
    }

    /** Returns the path that a lock for only one path protects. */
    String adminPath() {
        return prefix().replaceFirst("/(admin)?$", "") + "/admin";
    }

    boolean matches(Url url) {
        return site.equals(url.site())
                && (place.equals("*")
                        || (url.host().equals(domain()) && url.path().startsWith(place)));
    }

    /** Returns a URL that no route with a higher precedence matches. */
    Url home() {
        return new Url(site, domain().replace("*", "any"), prefix().replaceFirst("/$", "") + "/x");
    }

    /** Returns the home, and a page that a lock for only one path protects. */
    List<Url> pages() {
        return urls().stream().filter(url -> url.equals(url.page())).toList();
    }

    /** Returns the URLs that are worth trying once this route has been defined. */
    List<Url> urls() {
        Stream<String> spellings = Stream.of("/admin/x", "/ADMIN/x", "/index.php/admin/x")
                .map(spelling -> adminPath().replace("/admin", spelling));
        // Strangers already know the lock of this path when an application appears there.
        Stream<String> below = place.equals("/") ? Stream.of("/shop/x") : Stream.empty();
        return Stream.concat(Stream.of(home()), Stream.concat(spellings, below).map(home()::withPath))
                .distinct()
                .toList();
    }

    /** Returns the name that an application at this route has until it is renamed. */
    String firstName() {
        return site + (place.equals("/") ? "-root" : place.replace("*", "/any").replace("/", "-"));
    }
}
