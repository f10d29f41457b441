package io.scrimplb.app.platform.api;

import java.util.List;

/**
 * Describes the outcome of an operator's action in an API response. For a dry run, describes what would happen.
 *
 * @param effects one line per consequence, for example a version that no longer gets requests
 */
public record Decision(String message, List<String> effects) {}
