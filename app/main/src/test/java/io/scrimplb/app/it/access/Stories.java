package io.scrimplb.app.it.access;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/**
 * Generates the sequences of {@link ProtectionIT}. A step that is chosen blindly seldom has an effect, so sequences are
 * made of stories with three acts: the scene, the event, and what follows.
 *
 * <p>A round tells one story about each site, with their steps in random order, on top of whatever the earlier rounds
 * have left. Only one of them is about machines, because starting a process is costly. Stories are dealt from shuffled
 * decks, so consecutive seeds tell each story equally often.
 *
 * <p>In a story, {@code >} separates the acts, and {@code (x|y)} is a choice. SITE, APP (a route of that site), TOP,
 * BELOW (a place below that top), LB, PEER (the other load balancer) and MACHINE keep one value throughout.
 * FORM and LOCK are chosen each time.
 */
final class Stories {
    private static final int ROUNDS = 4;
    private static final Pattern CHOICE = Pattern.compile("\\(([^()]*)\\)");
    private static final String FORM = "(file|file|label|label|host|dotted|console)";
    private static final String LOCK = "(whole|whole|list|path|paths)";

    /** The ways in which a definition ceases to be served, or loses its protection by accident. */
    private static final String LOSE = "(delete %1$s|hide %1$s|break %1$s|rename %1$s dropping)";

    private static final List<String> ABOUT_APPLICATIONS = List.of(
            "define APP FORM LOCK > protect APP open > (protect APP public|protect APP LOCK|reopen APP)",
            "define APP FORM LOCK > protect APP public > protect APP (open|LOCK)",
            "define APP (file|host|console) (LOCK|public+LOCK) > unset APP > (protect APP LOCK|rename APP keeping)",
            "define APP FORM (whole|list) > protect APP (whole|list|path|paths) > protect APP (public+LOCK|public)",
            "define APP FORM whole > protect APP list > (protect APP whole|protect APP public+list|reopen APP)",
            "define APP FORM public+LOCK > protect APP public > (recreate SITE|rename APP keeping|reopen APP)",
            "define APP FORM public; override APP on lb1 > (override APP omitted lb1|rename APP keeping) > protect APP public",
            "define APP label LOCK > protect APP (open|public|path|paths) > recreate SITE",
            "define APP FORM LOCK > rename APP keeping > protect APP (open|public)",
            "define APP FORM LOCK > rename APP dropping; tidy APP > (reopen APP|protect APP LOCK|sweep SITE)",
            "define APP FORM LOCK > delete APP; (tidy APP|) > define APP FORM (open|public|path|paths|whole)",
            "define APP FORM LOCK > define APP FORM (open|path|paths) > (reopen APP|sweep SITE|protect APP public)",
            "define APP FORM open; override APP on LB > override APP (off|reduced|omitted) (lb1|LB) > (protect APP LOCK|)",
            "define APP FORM (open|LOCK); override APP on lb1 > rename APP keeping"
                    + " > (recreate SITE|reopen APP|protect APP (whole|public))",
            "define APP FORM whole > override APP on lb1; (protect APP open|override APP (off|omitted) lb1) >",
            "define APP FORM whole > > second-password APP lb1",
            "define SITE TOP FORM LOCK > define SITE BELOW FORM (open|open|LOCK) > protect SITE BELOW (public|public+LOCK)",
            "define SITE BELOW FORM (open|public) > define SITE TOP FORM (whole|list) > protect SITE TOP (public|LOCK)",
            "define SITE TOP (file|host|console) (whole|list); define SITE BELOW FORM open > "
                    + LOSE.formatted("SITE TOP") + " > (mend SITE TOP|reopen SITE TOP|protect SITE BELOW public)",
            "define SITE TOP file open; override SITE TOP on lb1; define SITE BELOW FORM (open|list)"
                    + " > override SITE TOP (off|omitted) lb1 > (delete|unset) SITE BELOW",
            "define SITE / file (whole|list); define SITE /shop (file|host) (open|public|LOCK); define SITE /shop/admin FORM open"
                    + " > (delete|unset|hide) SITE /shop > protect SITE / (open|public)",
            "define SITE / FORM (path|paths); define SITE BELOW file open > protect SITE / open"
                    + " > (protect SITE / (public|path|paths)|delete SITE /)",
            "define SITE * FORM open; define APP (file|label) LOCK > break APP > (mend APP|protect APP (open|public))",
            "define SITE * FORM open; define APP (file|host) LOCK > hide APP > (mend APP|mend APP|reopen APP)",
            "define SITE * file open; define APP label LOCK > (stop|remove) SITE > start SITE",
            "define SITE * FORM LOCK > " + LOSE.formatted("SITE *") + " > (sweep SITE|define SITE * FORM open)",
            "define SITE / file open; define SITE /v1 (file|host|dotted) open; define SITE /admin FORM LOCK > "
                    + LOSE.formatted("SITE /admin") + " > (mend|reopen|tidy) SITE /admin",
            "define SITE /v1 FORM open; define SITE / FORM LOCK > " + LOSE.formatted("SITE /") + " > mend SITE /",
            "define SITE /shop (file|host) open; define SITE /shop/admin (file|host|label) LOCK > "
                    + LOSE.formatted("SITE /shop/admin") + " > (mend|reopen) SITE /shop/admin",
            "define SITE /shop FORM open; define SITE /shop/admin (file|host) LOCK"
                    + " > (hide|delete) SITE /shop/admin > (mend|reopen) SITE /shop/admin",
            "define APP FORM open > (stop|remove) SITE; intrude SITE > start SITE",
            "network SITE (own|vpn); define APP (file|label) open > disconnect SITE; intrude SITE > start SITE",
            "network SITE vpn; define APP (file|label) open > stop-vpn SITE; intrude SITE > (start SITE|network SITE own)",
            "move SITE lb1; add APP (open|LOCK) > (stop|remove) SITE; intrude SITE > start SITE",
            "move SITE lb1; define SITE * FORM open > > mistype APP; define APP FORM open");

    private static final List<String> ABOUT_MACHINES = List.of(
            "define APP FORM LOCK > (terminate|kill) lb1; rename APP dropping; boot lb1 >",
            "define APP FORM LOCK; calm; rename APP dropping; recover > (terminate|kill) lb1; boot lb1 >",
            "join lb2; define APP FORM LOCK > (terminate|kill) lb2; (protect APP (open|public)|rename APP dropping) >",
            "join lb2; define APP console open > (terminate|kill) LB; override APP on PEER > kill PEER; rename APP keeping",
            "join lb2; define APP FORM (open|LOCK) > cut lb1 lb2; override APP on LB; protect APP (open|public|LOCK); (repair|)"
                    + " > override APP off PEER",
            "join lb2 > cut lb1 lb2; define APP (file|host) (whole|list); rename APP dropping; protect APP (path|paths) >",
            "define APP FORM LOCK; (default console on|) > rename APP dropping; invite lb2 (reachable|unreachable) >",
            "join lb2; define APP (file|label) open; (override APP on LB|default console on)"
                    + " > invite lb1 (reachable|unreachable|unreachable|unreachable) > rename APP keeping",
            "define APP (file|label|host) LOCK > move SITE backend > (protect APP (open|public)|move SITE lb1)",
            "move SITE backend; define SITE * console open; define APP (file|label) LOCK"
                    + " > (terminate|kill) backend; (rename APP dropping|protect APP (open|public)|break APP) >",
            "move SITE backend; define APP (file|label|host) open"
                    + " > (terminate backend|kill backend|cut LB backend); stop SITE; intrude SITE; linger > start SITE",
            // Without a tunnel, the backend would always be refused: a connection from loopback does not prove its
            // address.
            "move SITE backend; define APP FORM LOCK > tunnel (auto|on) > cut lb1 backend; protect APP (open|public); (repair|)",
            "move SITE MACHINE; define APP (file|label) open"
                    + " > engine MACHINE off; (stop|remove) SITE; intrude SITE; linger; (engine MACHINE on|) > start SITE",
            "define APP (host|dotted|console) open"
                    + " > resolver off; (stop|remove) SITE; intrude SITE; linger; (resolver on|) > start SITE",
            "define APP FORM open; default file on; default console on > join lb2; default console off > default file off",
            "join lb2; define APP FORM (open|public) > default file on; (default peer (on|password)|)"
                    + " > (reopen-defaults LB|default file off|terminate LB)",
            "join lb2; define APP FORM open; default peer password > default file (on|password) > default peer (off|omitted)",
            "define APP FORM (open|public); default file (on|password) > default file omitted; (terminate lb1|)"
                    + " > default file (on|off)",
            "define APP FORM (open|LOCK); default console on > default console omitted > (default console on|protect APP public)",
            "define SITE TOP FORM (whole|list); define SITE BELOW file open"
                    + " > (terminate|kill) lb1; (delete SITE TOP|protect SITE TOP open); boot lb1 > invite lb2 reachable",
            "(join lb2|); define SITE TOP file open; define SITE BELOW FORM LOCK; calm; (delete|hide) SITE BELOW"
                    + " > (kill lb2|); damage-guards SITE (one|both) >",
            "define APP FORM open; default file on > config lost > (config found|recover|rename APP keeping)",
            "move SITE lb1; define APP label (open|open|list|path|paths); constraint on > (config lost|constraint off)"
                    + " > recreate SITE; calm; (define APP exempt open|protect APP (whole|list|public)|config found|reopen APP)",
            "move SITE lb1; define APP (file|console) (open|public); backup; protect APP LOCK > kill lb2; restore same-disk >",
            "define APP FORM open; backup; override APP on lb1 > kill lb2; restore same-disk >",
            "define APP FORM open; backup; default (file|console) on > kill lb2; restore same-disk >",
            "(join lb2|); define APP FORM LOCK; backup; override APP on lb1"
                    + " > restore (new-disk|new-disk|same-disk); rename APP dropping >",
            "define APP FORM open; default console on; override APP on lb1"
                    + " > (terminate|kill) lb2; damage (defaults|defaults|APP) >");

    private final Random random;

    private Stories(long seed) {
        random = randomFor(seed);
    }

    /** The first numbers of {@link Random} are alike for neighbouring seeds. */
    private static Random randomFor(long seed) {
        return new Random(new Random(seed).nextLong());
    }

    /** @param seed not negative */
    static List<Step> generate(long seed) {
        Stories stories = new Stories(seed);
        List<Step> steps = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            steps.addAll(stories.round(seed * ROUNDS + round));
            if (round == ROUNDS - 1 || stories.random.nextInt(3) > 0) {
                steps.addAll(Step.parse("recover"));
            }
        }
        return steps;
    }

    private List<Step> round(long number) {
        List<String> sites = new ArrayList<>(Route.SITES);
        Collections.shuffle(sites, random);
        List<String> stories = new ArrayList<>();
        stories.add(fillIn(deal(ABOUT_MACHINES, number), sites.remove(0)));
        for (int i = 0; i < sites.size(); i++) {
            stories.add(fillIn(deal(ABOUT_APPLICATIONS, number * sites.size() + i), sites.get(i)));
        }
        List<Step> steps = new ArrayList<>();
        for (int act = 0; act < 3; act++) {
            steps.addAll(interleave(stories, act));
            // Now and then, the next act begins while changes are still on their way.
            if (act == 2 || random.nextInt(10) > 0) {
                steps.addAll(Step.parse("calm"));
            }
        }
        return steps;
    }

    private static String deal(List<String> stories, long position) {
        List<String> deck = new ArrayList<>(stories);
        Collections.shuffle(deck, randomFor(position / deck.size()));
        return deck.get((int) (position % deck.size()));
    }

    private String fillIn(String story, String site) {
        boolean first = random.nextBoolean();
        String text = story.replace("APP", "SITE " + pick(Route.PLACES))
                .replace("SITE", site)
                .replace("TOP", pick(List.of("/", "/", "*")))
                .replace("BELOW", pick(List.of("/v1", "/admin", "/shop", "/shop/admin")))
                .replace("LB", first ? "lb1" : "lb2")
                .replace("PEER", first ? "lb2" : "lb1")
                .replace("MACHINE", pick(List.of("lb1", "backend")))
                .replace("FORM", FORM)
                .replace("LOCK", LOCK);
        while (text.contains("(")) {
            text = CHOICE.matcher(text)
                    .replaceAll(choice -> pick(List.of(choice.group(1).split("\\|", -1))));
        }
        return text;
    }

    private List<Step> interleave(List<String> stories, int act) {
        List<Iterator<Step>> turns = new ArrayList<>();
        for (String story : stories) {
            List<Step> steps = Step.parse(story.split(">", -1)[act]);
            turns.addAll(Collections.nCopies(steps.size(), steps.iterator()));
        }
        Collections.shuffle(turns, random);
        return turns.stream().map(Iterator::next).toList();
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
