package org.trestle.node.web.join;

import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * A reference number that a guest can read aloud and an operator can search for in the log. It avoids characters that
 * are easily confused.
 */
record Case(String text) {
    private static final String SIGNS = "23456789ACDEFGHJKMNPQRTVWXYZ";
    private static final Pattern FORM = Pattern.compile("[2-9A-Z]{2}-[2-9A-Z]{4}");

    /** @throws IllegalArgumentException with a message for the client, if the format is invalid */
    Case {
        if (!FORM.matcher(text).matches()) {
            throw new IllegalArgumentException("a case number looks like K7-4F2A");
        }
    }

    static Case next(RandomGenerator random) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < 6; i++) {
            text.append(i == 2 ? "-" : "").append(SIGNS.charAt(random.nextInt(SIGNS.length())));
        }
        return new Case(text.toString());
    }

    @Override
    public String toString() {
        return text;
    }
}
