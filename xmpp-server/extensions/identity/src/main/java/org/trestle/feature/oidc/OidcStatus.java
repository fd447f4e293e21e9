package org.trestle.feature.oidc;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The result of checking the provider from this node.
 *
 * @param settings null if no provider is configured
 * @param outage why the provider cannot be used, or null
 * @param clientAccepted whether the provider has blamed only the invented code or token of a test request, and not the client
 */
record OidcStatus(
        @Nullable OidcSettings settings,
        List<String> redirectUris,
        @Nullable String outage,
        boolean clientAccepted,
        AccountCounts counts,
        boolean hasLocalAdministrator) {
    static final String ADD_LOCAL_ADMINISTRATOR = "\"user add NAME admin\" adds an operator account";

    /**
     * The linked accounts.
     *
     * @param withoutToken the active accounts whose people the provider cannot be asked about
     * @param held the active accounts whose suspension awaits the operator
     */
    record AccountCounts(int linked, int suspended, int withoutToken, int held) {}

    static final OutputFields<OidcStatus> FIELDS = OutputFields.of(fields -> fields.with(
                    "Configured", "configured", OutputSchema.FLAG, status -> status.settings() != null)
            .with("Settings", "settings", OutputSchema.column(OutputSchema.TEXT), OidcStatus::visibleSettings)
            .with("Redirect URIs", "redirectUris", OutputSchema.column(OutputSchema.TEXT), OidcStatus::redirectUris)
            .with(
                    "Available",
                    "available",
                    OutputSchema.FLAG,
                    status -> status.settings() != null && status.outage() == null)
            .with(
                    "Accounts",
                    "accounts",
                    OutputSchema.NUMBER,
                    status -> status.counts().linked())
            .with(
                    "Suspended",
                    "suspended",
                    OutputSchema.NUMBER,
                    status -> status.counts().suspended())
            .with("Problems", "problems", OutputSchema.column(OutputSchema.TEXT), OidcStatus::problems));

    private List<String> visibleSettings() {
        return settings == null ? List.of() : settings.visible();
    }

    private List<String> problems() {
        return findings().stream()
                .filter(DiagnosticFinding::isProblem)
                .map(DiagnosticFinding::description)
                .toList();
    }

    /** Returns the findings for the doctor. None stops a function, because XMPP logins do not need the provider. */
    List<DiagnosticFinding> findings() {
        List<DiagnosticFinding> findings = new ArrayList<>();
        if (outage != null) {
            findings.add(warning(
                    "single sign-on fails, because the OpenID provider cannot be used: " + outage,
                    "start the provider, or correct its settings with \"xmpp oidc set\""));
        }
        if (settings == null) {
            return findings;
        }
        String provider = "the OpenID provider " + settings.issuer() + " answers and publishes its keys";
        if (outage == null) {
            findings.add(
                    clientAccepted
                            ? DiagnosticFinding.verified(
                                    Layer.LOGIN, Set.of(), provider + ", and does not refuse the client secret")
                            : DiagnosticFinding.notVerified(
                                    Layer.LOGIN,
                                    Set.of(),
                                    provider + ", but has not confirmed the client secret and the redirect URI",
                                    "sign in on the page /devices"));
        }
        if (!hasLocalAdministrator) {
            findings.add(warning(
                    "no administrator can log in to the web console while the OpenID provider is down",
                    ADD_LOCAL_ADMINISTRATOR));
        }
        if (counts.held() > 0) {
            findings.add(warning(PersonConfirmer.describeHolds(counts.held()), PersonConfirmer.HOLD_REMEDY));
        }
        if (counts.withoutToken() > 0) {
            findings.add(
                    warning(
                            "accounts without a refresh token: " + counts.withoutToken()
                                    + "; if the OpenID provider disables their people, they keep"
                                    + " working for up to "
                                    + settings.maxUnconfirmed().toDays() + " days",
                            "allow the scope offline_access for this client at the provider; it takes effect at each person's next sign-in"));
        }
        return findings;
    }

    private static DiagnosticFinding warning(String description, String remedy) {
        return new DiagnosticFinding(Layer.LOGIN, Set.of(), description, remedy);
    }
}
