package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The identity of a logged-in user, as reported by the provider.
 *
 * @param subject the user's permanent ID at the provider
 * @param email the lower-case address; empty unless the provider has verified it, or the operator trusts it
 * @param name the display name; may be empty
 * @param isPrivate whether the account belongs to a person, rather than to the owner of the address's domain. Such an
 *     account may have outlived its mailbox, so it does not count as a member of that domain
 */
public record User(String subject, String email, String name, List<String> groups, boolean isPrivate) {
    /** The header that marks the requests of a private account. A client that forges it only loses access. */
    public static final String PRIVATE_HEADER = "x-scrimp-private-account";

    private static final Pattern GOOGLE_ADDRESS = Pattern.compile(".*@(gmail|googlemail)\\.com");

    /** The allowed format of the {@code sub} claim (OpenID Connect Core, 2). */
    private static final Pattern SUBJECT = Pattern.compile("[!-~][ -~]{0,254}");

    /**
     * Matches an ASCII address with exactly one {@code @}. Anything else could be mistaken for an address in another
     * domain.
     */
    private static final Pattern ADDRESS = Pattern.compile("[!-?A-~]{1,64}@[A-Za-z0-9.-]{1,189}");

    private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");
    private static final int MAX_NAME_CHARS = 100;
    private static final Logger log = LoggerFactory.getLogger(User.class);

    public User {
        groups = List.copyOf(groups);
    }

    public User(String subject, String email, String name, List<String> groups) {
        this(subject, email, name, groups, false);
    }

    /** Returns whether the ID token has all required claims, so that no userinfo request is needed. */
    static boolean isComplete(JsonNode claims) {
        return claims.has("email_verified") && claims.has("email") && claims.has("groups");
    }

    /**
     * @param info the claims from the userinfo endpoint, which supplement the token's claims
     * @param trustsEmails whether an address counts without the provider's mark
     */
    static User of(JsonNode token, JsonNode info, boolean trustsEmails) throws IOException {
        String subject = token.path("sub").asText();
        if (!SUBJECT.matcher(subject).matches()) {
            throw new IOException("the ID token has no valid 'sub' claim");
        }
        // OpenID Connect Core, 5.3.2.
        if (!info.isMissingNode() && !info.path("sub").asText().equals(subject)) {
            throw new IOException("the provider's userinfo response and ID token identify different users");
        }
        JsonNode listed = (token.has("groups") ? token : info).path("groups");
        List<String> groups = new ArrayList<>();
        for (JsonNode group : listed.isArray() ? listed : List.of(listed)) {
            if (group.isTextual() && !CONTROL.matcher(group.asText()).find()) {
                groups.add(group.asText());
            }
        }
        String name = CONTROL.matcher(
                        (token.has("name") ? token : info).path("name").asText(""))
                .replaceAll(" ");
        if (name.length() > MAX_NAME_CHARS) {
            log.warn("the name of the user {} is shortened to {} characters", subject, MAX_NAME_CHARS);
        }
        String email = trustsEmails
                ? address(token.hasNonNull("email") ? token : info)
                : verifiedAddress(token.has("email_verified") && token.has("email") ? token : info);
        return new User(
                subject,
                email,
                name.substring(0, Math.min(name.length(), MAX_NAME_CHARS)).strip(),
                groups,
                isPrivate(token, email));
    }

    /**
     * Google vouches only for its own addresses, and for accounts with the claim {@code hd}, which an organization
     * manages. An organization may have several domains, so the claim need not match the address.
     */
    private static boolean isPrivate(JsonNode token, String email) {
        return LoginConfig.Oidc.isGoogle(URI.create(token.path("iss").asText()))
                && token.path("hd").asText("").isEmpty()
                && !GOOGLE_ADDRESS.matcher(email).matches();
    }

    /**
     * Returns the verified email address from the claims, or an empty string if there is none. Some providers send
     * {@code email_verified} as a string instead of a boolean, so both forms are accepted.
     */
    private static String verifiedAddress(JsonNode claims) {
        return claims.path("email_verified").asText().equals("true") ? address(claims) : "";
    }

    private static String address(JsonNode claims) {
        String address = claims.path("email").asText();
        return ADDRESS.matcher(address).matches() ? address.toLowerCase(Locale.ROOT) : "";
    }

    /**
     * Returns the ID by which applications know the user: the verified email address, or else the provider's subject
     * ID. The display name is never used, because users could change it to impersonate somebody.
     */
    public String id() {
        return email.isEmpty() ? subject : email;
    }

    /**
     * Returns whether the rule admits this user. If the rule lists email patterns, the user must match one. If the rule
     * lists groups, the user must also belong to one.
     */
    public boolean fits(AuthSpec rule) {
        return fitsAddress(rule) && (rule.groups().isEmpty() || !Collections.disjoint(groups, rule.groups()));
    }

    /**
     * Returns the groups that can be sent in a comma-separated header. Splitting and trimming would turn a name with a
     * comma or with surrounding spaces into groups that the user may not belong to.
     */
    public List<String> listableGroups() {
        return groups.stream()
                .filter(group -> !group.contains(",") && group.equals(group.strip()))
                .toList();
    }

    /** Returns whether the rule refuses this user for want of a usable address. */
    public boolean lacksAddressFor(AuthSpec rule) {
        return email.isEmpty() && !fitsAddress(rule) && !rule.emails().equals(List.of(AuthSpec.NO_ADDRESS));
    }

    boolean fitsAddress(AuthSpec rule) {
        for (String wanted : rule.emails()) {
            if (AuthSpec.coversEmail(wanted, email, isPrivate)) {
                return true;
            }
        }
        return rule.emails().isEmpty();
    }
}
