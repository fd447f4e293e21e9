package org.trestle.edge.protocol;

import java.util.regex.Pattern;

/** The rules for the arguments of {@code edge add}, which {@code edge init} suggests and a node checks. */
public final class EnrollmentRules {
    public static final int DEFAULT_TUNNEL_PORT = 5291;

    private static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?");

    private EnrollmentRules() {}

    public static boolean isValidName(String name) {
        return NAME.matcher(name).matches();
    }
}
