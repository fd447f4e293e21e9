package org.trestle.feature.turn;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.turn.TurnAdminOperations.RelayStatus;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.StaticUser;

/** The output of the {@code turn} command: the configuration of this node's relay. */
record TurnConfigView(boolean enabled, String realm, CredentialSnapshot credentials, RelayStatus now) {
    static final OutputFields<TurnConfigView> FIELDS = OutputFields.of(fields -> fields.with(
                    "Enabled", "enabled", OutputSchema.FLAG, TurnConfigView::enabled)
            .with(
                    "Username",
                    "users",
                    OutputSchema.list(OutputSchema.TEXT),
                    turn -> turn.credentials().users().values().stream()
                            .map(StaticUser::name)
                            .sorted()
                            .toList())
            .with(
                    "Password",
                    "password",
                    OutputSchema.TEXT,
                    turn -> turn.credentials().users().isEmpty() ? null : "hidden")
            .with("Short term credentials", "shortTermCredentials", OutputSchema.TEXT, TurnConfigView::shortTerm)
            .with("Shared secret", "epoch", OutputSchema.TEXT, TurnConfigView::epoch)
            .with("Realm", "realm", OutputSchema.TEXT, TurnConfigView::realm)
            .with("Public IP", "publicIp", OutputSchema.TEXT, turn -> turn.now().publicAddress())
            .with("High Capacity Mode", "highCapacityMode", OutputSchema.TEXT, turn -> "enabled")
            .with(
                    "Relay address",
                    "relayAddress",
                    OutputSchema.TEXT,
                    turn -> turn.now().relayAddress())
            .with(
                    "Relay ports",
                    "relayPorts",
                    OutputSchema.TEXT,
                    turn -> turn.now().relayPorts())
            .with("Port", "port", OutputSchema.NUMBER, turn -> turn.now().port())
            .with(
                    "TLS port",
                    "tlsPort",
                    OutputSchema.NUMBER,
                    turn -> TurnCommands.port(turn.now().tlsPort()))
            .optional(
                    "Shared port",
                    "sharedPort",
                    OutputSchema.NUMBER,
                    turn -> TurnCommands.port(turn.now().sharedPort()))
            .with(
                    "TLS name",
                    "tlsName",
                    OutputSchema.TEXT,
                    turn -> turn.now().tlsName().isEmpty() ? null : turn.now().tlsName())
            .optional("TLS advice", "tlsAdvice", OutputSchema.TEXT, turn -> TlsHostnameAdvisor.advice(turn.now()))
            .with(
                    "TLS cert",
                    "certificate",
                    OutputSchema.TEXT,
                    turn -> turn.now().certificateFile())
            .with("TLS key", "key", OutputSchema.TEXT, turn -> turn.now().keyFile())
            .with("TLS bundle", "bundle", OutputSchema.TEXT, turn -> turn.now().bundleFile())
            .with(
                    "Listen interface",
                    "listen",
                    OutputSchema.column(OutputSchema.TEXT),
                    turn -> turn.now().listening())
            .with("STATUS", "status", OutputSchema.TEXT, turn -> turn.now().message()));

    private String shortTerm() {
        return credentials.newest() == null || !credentials.timeLimited() ? "disabled" : "enabled";
    }

    private @Nullable String epoch() {
        return credentials.newest() == null
                ? null
                : "epoch " + credentials.newest().epoch();
    }
}
