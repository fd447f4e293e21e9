package org.trestle.feature.calls.join;

import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * A reference number that a guest can read aloud and an operator can search for in the log. It avoids characters that
 * are easily confused.
 */
record ErrorReferenceNumber(String text) {
    private static final String ALPHABET = "23456789ACDEFGHJKMNPQRTVWXYZ";
    private static final Pattern FORMAT = Pattern.compile("[2-9A-Z]{2}-[2-9A-Z]{4}");

    /** @throws IllegalArgumentException with a message for the client, if the format is invalid */
    ErrorReferenceNumber {
        if (!FORMAT.matcher(text).matches()) {
            throw new IllegalArgumentException("a case number looks like K7-4F2A");
        }
    }

    static ErrorReferenceNumber next(RandomGenerator random) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < 6; i++) {
            text.append(i == 2 ? "-" : "").append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
        }
        return new ErrorReferenceNumber(text.toString());
    }

    @Override
    public String toString() {
        return text;
    }
}
