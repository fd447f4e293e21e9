package org.trestle.xmpp.handover;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.handover.AdmissionRequestStore.Admission;

/**
 * Asks an instance to admit the guests of its predecessors. The instance may answer through any node, so that node records the admission,
 * and the guest's node learns of it from the table. Thread-safe.
 */
public final class GuestReadmitter implements AutoCloseable {
    /** The ID of a request consists of this prefix, a hyphen, the guest's local part, a dot and the instance. */
    public static final String ID_PREFIX = "readmit";

    /** This is shorter than the handover's pause between two offers, so that each offer asks again. */
    private static final Duration ATTEMPT_LIFETIME = Handover.RETRY_DELAY.minusSeconds(1);

    private static final Duration RESPONSE_TIMEOUT = ATTEMPT_LIFETIME.minusSeconds(1);

    private record Attempt(String instance, CompletableFuture<Boolean> over) {}

    private final AdmissionRequestStore store;
    private final BridgeInstances instances;
    private final Timers timers;
    private final BiConsumer<ComponentConnectionEntry, Iq> sender;
    private final BackgroundTaskHealth health;
    private final ListenerRegistration subscription;
    /** The recent request for each guest. It outlasts its timeout, so that the presence that has waited for it can pass. */
    private final Map<String, Attempt> attempts = new ConcurrentHashMap<>();

    GuestReadmitter(
            BridgeInstances instances, BiConsumer<ComponentConnectionEntry, Iq> sender, MeterRegistry registry) {
        this.store = new AdmissionRequestStore(instances.pools().cluster());
        this.instances = instances;
        this.timers = instances.pools().timers();
        this.sender = sender;
        this.health = new BackgroundTaskHealth("guest-readmission", registry);
        this.subscription = store.onAdmitted(guest -> {
            Attempt attempt = attempts.get(guest);
            if (attempt != null) {
                attempt.over.complete(true);
            }
        });
    }

    /** Returns whether an account needs no admission by the instance of this connection, or has it. */
    public boolean isAdmitted(Jid user, ComponentConnectionEntry connection) {
        Admission admission = store.find(user.bare().toString(), connection.domain());
        return admission == null || admission.instance().equals(BridgeInstances.of(connection));
    }

    /** Asks for the admission if it is missing. The result completes when it has been granted, or after a timeout. */
    public CompletableFuture<?> readmit(Jid user, ComponentConnectionEntry connection) {
        Jid account = user.bare();
        String guest = account.toString();
        Admission admission = store.find(guest, connection.domain());
        if (admission == null || isAdmitted(account, connection)) {
            return CompletableFuture.completedFuture(null);
        }
        Attempt fresh = new Attempt(BridgeInstances.of(connection), new CompletableFuture<>());
        Attempt attempt =
                attempts.merge(guest, fresh, (recent, next) -> recent.instance.equals(next.instance) ? recent : next);
        if (attempt.equals(fresh)) {
            timers.after(RESPONSE_TIMEOUT, () -> fresh.over.complete(false));
            timers.after(ATTEMPT_LIFETIME, () -> attempts.remove(guest, fresh));
            String id = ID_PREFIX + '-' + account.local() + '.' + fresh.instance;
            Element request = Element.parse(admission.request());
            sender.accept(
                    connection, Iq.of(Iq.Type.SET, Jid.of(account.domain()), Jid.of(connection.domain()), id, request));
        }
        return attempt.over;
    }

    /** Records the admission in a result. An error is not final, because the program may still be starting. */
    public void onResponse(Iq response) {
        if (response.isError() || !(response.from() instanceof DomainJid bridge)) {
            return;
        }
        String[] id = response.id().substring(ID_PREFIX.length() + 1).split("\\.", 2);
        String guest = id[0] + '@' + response.to();
        Admission earlier = store.find(guest, bridge.domain());
        if (earlier != null
                && id.length == 2
                && instances.ownLease(bridge.domain(), id[1]) != null
                && !earlier.instance().equals(id[1])) {
            health.watch(store.put(guest, new Admission(earlier.bridge(), id[1], earlier.request())));
        }
    }

    @Override
    public void close() {
        subscription.close();
    }
}
