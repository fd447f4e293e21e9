package org.trestle.base.budget;

/**
 * A rate that a {@link KeyedRateLimiter} limits. Each is a constant of the class that applies it.
 *
 * @param limit the default limit
 * @param description what is counted, and for whom
 * @param refusal what happens at the limit
 */
public record LimitedRate(String id, RateLimit limit, String description, String refusal) implements Limit {}
