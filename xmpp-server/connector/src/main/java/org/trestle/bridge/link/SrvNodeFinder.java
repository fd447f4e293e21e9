package org.trestle.bridge.link;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.net.SubjectAltNames;
import org.trestle.net.dns.DnsClient;
import org.trestle.net.dns.ResolvConf;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Type;

/**
 * Finds nodes through the SRV records {@code _xmpp-component._tcp} (RFC 2782). Weights are ignored, because a link needs only
 * one node to learn all others. Confined to the links' thread.
 */
final class SrvNodeFinder {
    private static final Logger log = LoggerFactory.getLogger(SrvNodeFinder.class);
    private static final Duration PAUSE = Duration.ofSeconds(10);
    private static final int MAX_TARGETS = 16;

    private final KnownNodes nodes;
    private final Timers timers;
    private final Executor blocking;
    private final Supplier<ResolvConf> resolvers;
    private boolean isBusy;

    /** Uses the resolvers that this host has at the time of each lookup. The library is loaded only at the first lookup. */
    SrvNodeFinder(KnownNodes nodes, Timers timers, Executor blocking) {
        this(nodes, timers, blocking, ResolvConf::read);
    }

    SrvNodeFinder(KnownNodes nodes, Timers timers, Executor blocking, Supplier<ResolvConf> resolvers) {
        this.nodes = nodes;
        this.timers = timers;
        this.blocking = blocking;
        this.resolvers = resolvers;
    }

    /** Starts a lookup, unless one is running or has just ended. A failed lookup leaves the known nodes unchanged. */
    void request() {
        String domain = nodes.srvDomain();
        if (domain != null && !isBusy) {
            isBusy = true;
            try {
                blocking.execute(() -> find("_xmpp-component._tcp." + SubjectAltNames.ascii(domain)));
            } catch (RejectedExecutionException overloaded) {
                isBusy = false; // The next failed connection repeats the request.
            }
        }
    }

    private void find(String service) {
        try {
            List<NodeAddress> found = lookUp(service);
            log.info("no known node answers; {} lists {}", service, found);
            timers.after(Duration.ZERO, () -> nodes.discovered(found));
        } catch (IOException | CompletionException | IllegalArgumentException failure) {
            log.warn(
                    "no known node answers, and the lookup of {} has failed: {}; will retry",
                    service,
                    FailureCauses.describe(failure));
        } finally {
            timers.after(PAUSE, () -> isBusy = false);
        }
    }

    private List<NodeAddress> lookUp(String service) throws IOException {
        // A new client has an empty cache, so corrected records apply at once.
        List<Record> records = new DnsClient()
                .lookup(resolvers.get(), Name.fromString(service, Name.root), Type.SRV)
                .toCompletableFuture()
                .join();
        if (records.isEmpty()) {
            throw new IOException("there is no such record");
        }
        // The target "." means that there is no such service.
        return records.stream()
                .map(SRVRecord.class::cast)
                .filter(record -> !record.getTarget().equals(Name.root) && record.getPort() != 0)
                .sorted(Comparator.comparingInt(SRVRecord::getPriority))
                .limit(MAX_TARGETS)
                .map(record -> new NodeAddress(record.getTarget().toString(true), record.getPort()))
                .toList();
    }
}
