package io.scrimplb.app.platform.store;

import java.util.List;

/**
 * What an application would lose through an edit, for some or all of its requests.
 *
 * @param protection any of {@code password}, {@code login}, {@code client-certificate}, {@code allow},
 *     {@code deny} and {@code refusal}
 * @param widened whether protection that remains would admit a user, password, group or network that it lacks now
 */
public record LostProtection(String application, List<String> protection, boolean widened) {}
