package org.trestle.auth.accounts;

/**
 * A person at an OpenID provider. Only the issuer and the subject together are permanent and unique (OpenID Connect Core
 * section 5.7). Names and mail addresses can change, and can pass to another person.
 */
public record IdentityLink(String issuer, String subject) {
    /** The limit of OpenID Connect Core section 2. */
    private static final int MAX_SUBJECT_CHARS = 255;

    public IdentityLink {
        if (subject.isEmpty()
                || subject.length() > MAX_SUBJECT_CHARS
                || subject.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "a subject has 1 to " + MAX_SUBJECT_CHARS + " characters, and no control characters");
        }
    }
}
