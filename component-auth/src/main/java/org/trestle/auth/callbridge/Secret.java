package org.trestle.auth.callbridge;

import java.security.SecureRandom;

/** A call bridge's secret. Only {@link #reveal()} exposes its text, so it cannot be printed by accident. */
public final class Secret {

    /** Maximum length of a secret in characters. */
    public static final int LIMIT = 256;

    private static final int RANDOM_PART = 16;
    private static final String COMPLEXITY_PART = "Ab1";
    private static final String ALPHANUMERICS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private final String text;

    private Secret(String text) {
        this.text = text;
    }

    /**
     * Wraps an existing secret, which must have 1 to {@value #LIMIT} visible characters and no leading or trailing
     * space.
     */
    public static Secret of(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the secret is empty");
        }
        if (text.length() > LIMIT) {
            throw new IllegalArgumentException("the secret is longer than " + LIMIT + " characters");
        }
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("the secret contains a control character, such as a tab or a line end");
        }
        if (!text.strip().equals(text)) {
            throw new IllegalArgumentException(
                    "the secret begins or ends with a space; was it copied with one too many?");
        }
        return new Secret(text);
    }

    /** Generates a secret in the format of Cisco Meeting Server: 16 letters and digits, followed by {@code Ab1}. */
    public static Secret random(SecureRandom random) {
        StringBuilder text = new StringBuilder(RANDOM_PART + COMPLEXITY_PART.length());
        for (int i = 0; i < RANDOM_PART; i++) {
            text.append(ALPHANUMERICS.charAt(random.nextInt(ALPHANUMERICS.length())));
        }
        return new Secret(text.append(COMPLEXITY_PART).toString());
    }

    /** Returns the secret's text. Display it only when an operator explicitly asks for it. */
    public String reveal() {
        return text;
    }

    /** Returns a short fingerprint for visual comparison. It is the same on every node, even before the nodes form a cluster. */
    public String fingerprint() {
        return SecretFingerprint.of(this);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Secret && ((Secret) other).text.equals(text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return "Secret[hidden]";
    }
}
