package org.trestle.xmpp.feature;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Login;
import org.trestle.cluster.api.ListenerRegistration;

/** Adds endpoints for file transfer to the TURN servers of {@code relays}. */
record ServicesWithFileTransfer(ExtDiscoServiceProvider relays, FileTransferEndpoints files)
        implements ExtDiscoServiceProvider {
    @Override
    public List<Service> services() {
        return relays.services();
    }

    @Override
    public List<Offer> offers(@Nullable String edge, String site) {
        return relays.offers(edge, site);
    }

    @Override
    public @Nullable Login login(String name) {
        return relays.login(name);
    }

    @Override
    public Logins logins(String name, String loginReference) {
        return relays.logins(name, loginReference);
    }

    @Override
    public ExtDiscoServiceProvider outside() {
        return relays.outside();
    }

    @Override
    public ListenerRegistration onChange(Runnable changed) {
        return relays.onChange(changed);
    }
}
