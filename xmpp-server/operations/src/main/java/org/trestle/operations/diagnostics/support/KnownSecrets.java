package org.trestle.operations.diagnostics.support;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.auth.callbridge.CallBridges;

/**
 * Supplies all secrets that are stored in plaintext because they must be displayed or used in computations. User
 * passwords are stored only as derived keys.
 *
 * @param capabilities supplies the secrets that the capabilities have registered
 */
public record KnownSecrets(CallBridges callBridges, Supplier<List<String>> capabilities)
        implements Supplier<List<String>> {

    @Override
    public List<String> get() {
        List<String> secrets = new ArrayList<>(capabilities.get());
        callBridges.componentNames().stream()
                .flatMap(name -> Stream.ofNullable(callBridges.secretsOf(name)))
                .flatMap(each -> each.valid().stream())
                .forEach(secret -> secrets.add(secret.reveal()));
        return secrets;
    }
}
