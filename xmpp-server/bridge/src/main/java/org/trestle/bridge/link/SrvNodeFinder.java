package org.trestle.bridge.link;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.net.SubjectAltNames;

/**
 * Finds nodes through the SRV records {@code _xmpp-component._tcp} (RFC 2782). Weights are ignored, because a link needs only
 * one node to learn all others. Confined to the links' thread.
 */
final class SrvNodeFinder {
    /** The JNDI URL of this host's resolvers. */
    static final String SYSTEM_RESOLVERS = "dns:";

    private static final Logger log = LoggerFactory.getLogger(SrvNodeFinder.class);
    private static final Duration PAUSE = Duration.ofSeconds(10);
    private static final int MAX_TARGETS = 16;

    /** Matches the priority, port and host of a record. The target "." means that there is no such service. */
    private static final Pattern RECORD = Pattern.compile("(\\d+) \\d+ ([1-9]\\d*) ([\\w.-]+)\\.");

    private final KnownNodes nodes;
    private final Timers timers;
    private final Executor blocking;
    private final String resolvers;
    private boolean isBusy;

    SrvNodeFinder(KnownNodes nodes, Timers timers, Executor blocking, String resolvers) {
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
        } catch (NamingException | IllegalArgumentException failure) {
            log.warn(
                    "no known node answers, and the lookup of {} has failed: {}; will retry",
                    service,
                    FailureCauses.describe(failure));
        } finally {
            timers.after(PAUSE, () -> isBusy = false);
        }
    }

    @SuppressWarnings("BanJNDI") // The DNS provider returns texts, and deserializes no objects.
    private List<NodeAddress> lookUp(String service) throws NamingException {
        Properties settings = new Properties();
        settings.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.setProperty(Context.PROVIDER_URL, resolvers);
        settings.setProperty("com.sun.jndi.dns.timeout.retries", "2");
        DirContext dns = new InitialDirContext(settings);
        try {
            Attribute records = dns.getAttributes(service, new String[] {"SRV"}).get("SRV");
            List<?> texts = records == null ? List.of() : Collections.list(records.getAll());
            return texts.stream()
                    .map(text -> RECORD.matcher(text.toString()))
                    .filter(Matcher::matches)
                    .sorted(Comparator.comparingInt(record -> Integer.parseInt(record.group(1))))
                    .limit(MAX_TARGETS)
                    .map(record -> new NodeAddress(record.group(3), Integer.parseInt(record.group(2))))
                    .toList();
        } finally {
            dns.close();
        }
    }
}
