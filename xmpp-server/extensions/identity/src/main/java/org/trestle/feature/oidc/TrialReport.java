package org.trestle.feature.oidc;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.trestle.base.text.TerminalEscaper;

/**
 * The outcome of a trial sign-in.
 *
 * @param offline whether the provider has issued a refresh token that outlasts the person's session
 * @param result the lines about the account and its role, or about the refusal
 */
record TrialReport(PersonClaims claims, boolean offline, List<String> result) {
    static final String HEADING = "Trial sign-in: nothing was changed.";

    String text() {
        List<String> lines = new ArrayList<>(List.of(HEADING, ""));
        lines.addAll(result);
        lines.add(
                offline
                        ? "Refresh token: yes"
                        : "Refresh token: none, so a person who leaves keeps access for --max-days");
        addClaims(lines, "ID token", claims.idToken(), "none");
        addClaims(
                lines,
                "UserInfo endpoint",
                Objects.requireNonNullElse(claims.userInfo(), Map.of()),
                claims.userInfo() == null ? "none, because it refused the access token" : "none");
        addClaims(lines, "access token", claims.accessToken(), "none that can be verified");
        return lines.stream().map(TerminalEscaper::of).collect(Collectors.joining("\n", "", "\n"));
    }

    private static void addClaims(List<String> lines, String source, Map<String, Object> claims, String ifEmpty) {
        lines.addAll(List.of("", "Claims of the " + source + ":"));
        PersonClaims.byPath(claims).forEach((path, value) -> lines.add("  " + path + " = " + value));
        if (claims.isEmpty()) {
            lines.add("  " + ifEmpty);
        }
    }
}
