package org.trestle.node.turn;

import org.jspecify.annotations.Nullable;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.turn.TurnControl.RelayStatus;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.StaticUser;

/** The output of the {@code turn} command: the configuration of this node's relay. */
record TurnConfigView(boolean enabled, String realm, CredentialSnapshot credentials, RelayStatus now) {
    static final Fields<TurnConfigView> FIELDS = Fields.<TurnConfigView>of()
            .with("Enabled", "enabled", Schema.FLAG, TurnConfigView::enabled)
            .with(
                    "Username",
                    "users",
                    Schema.list(Schema.TEXT),
                    turn -> turn.credentials().users().values().stream()
                            .map(StaticUser::name)
                            .sorted()
                            .toList())
            .with(
                    "Password",
                    "password",
                    Schema.TEXT,
                    turn -> turn.credentials().users().isEmpty() ? null : "hidden")
            .with("Short term credentials", "shortTermCredentials", Schema.TEXT, TurnConfigView::shortTerm)
            .with("Shared secret", "epoch", Schema.TEXT, TurnConfigView::epoch)
            .with("Realm", "realm", Schema.TEXT, TurnConfigView::realm)
            .with("Public IP", "publicIp", Schema.TEXT, turn -> turn.now().publicAddress())
            .with("High Capacity Mode", "highCapacityMode", Schema.TEXT, turn -> "enabled")
            .with(
                    "Relay address",
                    "relayAddress",
                    Schema.TEXT,
                    turn -> turn.now().relayAddress())
            .with("Relay ports", "relayPorts", Schema.TEXT, turn -> turn.now().relayPorts())
            .with("Port", "port", Schema.NUMBER, turn -> turn.now().port())
            .with(
                    "TLS port",
                    "tlsPort",
                    Schema.NUMBER,
                    turn -> TurnCommands.port(turn.now().tlsPort()))
            .optional(
                    "Shared port",
                    "sharedPort",
                    Schema.NUMBER,
                    turn -> TurnCommands.port(turn.now().sharedPort()))
            .with(
                    "TLS name",
                    "tlsName",
                    Schema.TEXT,
                    turn -> turn.now().tlsName().isEmpty() ? null : turn.now().tlsName())
            .optional("TLS advice", "tlsAdvice", Schema.TEXT, turn -> TlsNameAdvice.advice(turn.now()))
            .with("TLS cert", "certificate", Schema.TEXT, turn -> turn.now().certificateFile())
            .with("TLS key", "key", Schema.TEXT, turn -> turn.now().keyFile())
            .with("TLS bundle", "bundle", Schema.TEXT, turn -> turn.now().bundleFile())
            .with(
                    "Listen interface",
                    "listen",
                    Schema.column(Schema.TEXT),
                    turn -> turn.now().listening())
            .with("STATUS", "status", Schema.TEXT, turn -> turn.now().message());

    private String shortTerm() {
        return credentials.newest() == null || !credentials.timeLimited() ? "disabled" : "enabled";
    }

    private @Nullable String epoch() {
        return credentials.newest() == null
                ? null
                : "epoch " + credentials.newest().epoch();
    }
}
