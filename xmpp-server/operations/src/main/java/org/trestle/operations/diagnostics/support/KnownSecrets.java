package org.trestle.operations.diagnostics.support;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.external.ExternalTurnServer;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/**
 * Supplies all secrets that are stored in plaintext because they must be displayed or used in computations. User
 * passwords are stored only as derived keys.
 *
 * @param capabilities supplies the secrets that the capabilities have registered
 */
public record KnownSecrets(
        CallBridges callBridges,

        ReplicatedTurnCredentialStore turn,
        ExternalTurnServerStore others,
        TurnConfig config,
        Supplier<List<String>> capabilities)
        implements Supplier<List<String>> {

    @Override
    public List<String> get() {
        List<String> secrets = new ArrayList<>(capabilities.get());
        callBridges.list().forEach(bridge -> secrets.add(bridge.secret().reveal()));
        callBridges
                .gateways()
                .list()
                .forEach(gateway -> secrets.add(gateway.secret().reveal()));
        turn.credentials().users().values().stream().map(StaticUser::password).forEach(secrets::add);
        turn.credentials().keys().stream().map(TurnRestSharedSecret::secret).forEach(secrets::add);
        config.users().stream().map(StaticUser::password).forEach(secrets::add);
        config.keys().stream().map(TurnRestSharedSecret::secret).forEach(secrets::add);
        for (ExternalTurnServer relay : others.list()) {
            relay.values().forEach((field, value) -> {
                if (field.isSecret()) {
                    secrets.add(value);
                }
            });
        }
        return secrets;
    }
}
