package io.scrimplb.app.core.api;

import java.util.List;

/**
 * The part of a response that describes what an operator's action has changed, or would change in a dry run.
 *
 * @param effects one line for each consequence, such as that an application has no endpoint left
 */
public record Decision(String message, List<String> effects) {}
