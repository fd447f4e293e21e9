package org.trestle.feature.turn;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.feature.turn.external.ExternalTurnServer;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/** Supplies the passwords and keys of this cluster's relays and of the external TURN servers. */
public record TurnSecrets(ReplicatedTurnCredentialStore turn, TurnConfig config, ExternalTurnServerStore external)
        implements Supplier<List<String>> {
    @Override
    public List<String> get() {
        List<String> secrets = new ArrayList<>();
        turn.credentials().users().values().stream().map(StaticUser::password).forEach(secrets::add);
        turn.credentials().keys().stream().map(TurnRestSharedSecret::secret).forEach(secrets::add);
        config.users().stream().map(StaticUser::password).forEach(secrets::add);
        config.keys().stream().map(TurnRestSharedSecret::secret).forEach(secrets::add);
        for (ExternalTurnServer relay : external.list()) {
            relay.values().forEach((field, value) -> {
                if (field.isSecret()) {
                    secrets.add(value);
                }
            });
        }
        return secrets;
    }
}
