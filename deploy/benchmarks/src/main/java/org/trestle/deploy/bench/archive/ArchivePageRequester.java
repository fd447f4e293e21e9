package org.trestle.deploy.bench.archive;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;

/** Requests pages of one client's archive (XEP-0313), and verifies that each is full and in order. */
final class ArchivePageRequester implements ClosedLoopTrafficSource {
    static final int PAGE_MESSAGES = 50;
    private static final String RSM = "<set xmlns='http://jabber.org/protocol/rsm'><max>" + PAGE_MESSAGES + "</max>";

    private final ResumableClient client;
    private final Consumer<String> failures;
    private final Supplier<@Nullable Instant> starts;
    private Runnable delivered = () -> {};
    private Instant previous = Instant.MIN;
    private int results;

    /** @param starts supplies the start time of each page to request, or null to request the newest page */
    ArchivePageRequester(ResumableClient client, Consumer<String> failures, Supplier<@Nullable Instant> starts) {
        this.client = client;
        this.failures = failures;
        this.starts = starts;
    }

    /** Returns the query for the page that starts at a time, or for the newest page if the time is null. */
    static String query(@Nullable Instant start) {
        String selection = start == null
                ? RSM + "<before/></set>"
                : "<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE' type='hidden'><value>urn:xmpp:mam:2</value>"
                        + "</field><field var='start'><value>" + start + "</value></field></x>" + RSM + "</set>";
        return "<iq xmlns='jabber:client' type='set' id='page'><query xmlns='urn:xmpp:mam:2' queryid='q'>" + selection
                + "</query></iq>";
    }

    @Override
    public void sendNext(Runnable whenDelivered) {
        Instant start = starts.get();
        delivered = whenDelivered;
        previous = start == null ? Instant.MIN : start;
        results = 0;
        client.onStanza(this::received);
        client.send(query(start));
    }

    private void received(String stanza) {
        if (stanza.startsWith("<iq")) {
            if (results != PAGE_MESSAGES) {
                failures.accept("a page of " + client.bareJid() + " has " + results + " messages");
            }
            delivered.run();
        } else if (XmlTextSearch.sequence(stanza) >= 0) {
            // Compare the time stamps in whole seconds, because some servers omit the fraction.
            Instant time = Instant.parse(XmlTextSearch.attribute(stanza.substring(stanza.indexOf("<delay")), "stamp"))
                    .truncatedTo(ChronoUnit.SECONDS);
            if (time.isBefore(previous)) {
                failures.accept("a page of " + client.bareJid() + " has a message of " + time + " after " + previous);
            }
            previous = time;
            results++;
        }
    }
}
