package org.trestle.deploy.bridge;

import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;

/**
 * A client that reads whole archives (XEP-0313) through one node, and records their messages in the event history of a
 * fault test.
 */
public final class ArchiveReader implements SimulatedXmppClient.Listener, AutoCloseable {
    private static final Duration PAGE_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration MAX_DATE_ERROR = Duration.ofSeconds(10);
    private static final int PAGE_MESSAGES = 250;
    private static final String QUERY_ID = "archive";

    // These patterns match only real tags, because angle brackets in a message's text are escaped.
    private static final Pattern RESULT = Pattern.compile("^<result xmlns='urn:xmpp:mam:2'[^>]*>");
    private static final Pattern FORWARDED = Pattern.compile("<message[^>]*>");
    private static final Pattern DELAY = Pattern.compile("<delay [^>]*>");
    private static final Pattern LAST = Pattern.compile("<last [^>]*>([^<]+)</last>");

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "archive-reader");
        thread.setDaemon(true);
        return thread;
    });
    private final BlockingQueue<ReceivedStanza> received = new LinkedBlockingQueue<>();
    private final BlockingQueue<Boolean> logins = new LinkedBlockingQueue<>();
    private final SimulatedXmppClient client;
    private final String node;
    private final HistoryFile history;

    /** @param node the name of the node at {@code address} */
    public ArchiveReader(String account, String password, InetSocketAddress address, String node, HistoryFile history)
            throws InterruptedException {
        this.node = node;
        this.history = history;
        this.client = new SimulatedXmppClient(
                account,
                "archive-" + node,
                password,
                null,
                List.of(address),
                UserTrafficGenerator.trustAllFactory(),
                timer,
                this);
        client.start();
        if (logins.poll(PAGE_TIMEOUT.toSeconds(), TimeUnit.SECONDS) == null) {
            close();
            throw new IllegalStateException(account + " could not log in at " + node);
        }
    }

    /** Reads the archive of the account itself or of a room. */
    public void read(String owner) throws InterruptedException {
        String after = "";
        while (after != null) {
            client.request("<iq type='set' id='" + QUERY_ID + "' to='" + owner + "'><query xmlns='urn:xmpp:mam:2'>"
                    + "<set xmlns='http://jabber.org/protocol/rsm'><max>" + PAGE_MESSAGES + "</max>" + after
                    + "</set></query></iq>");
            after = readPage(owner);
        }
        history.write(localPart(owner), node, EventType.ARCHIVE_ENDS);
    }

    /** Records one page. Returns the element that selects the next page, or null after the last one. */
    private @Nullable String readPage(String owner) throws InterruptedException {
        List<ReceivedStanza> results = new ArrayList<>();
        ReceivedStanza stanza = next(owner);
        for (; stanza.name().equals("message"); stanza = next(owner)) {
            results.add(stanza);
        }
        if (!"result".equals(stanza.attribute("type"))) {
            throw new IllegalStateException(
                    node + " refused to read the archive of " + owner + ": " + stanza.content());
        }
        results.forEach(result -> record(owner, result.content()));
        if ("true".equals(stanza.first().get("complete"))) {
            return null;
        }
        return "<after>" + find(LAST, stanza.content()).group(1) + "</after>";
    }

    private ReceivedStanza next(String owner) throws InterruptedException {
        ReceivedStanza stanza = received.poll(PAGE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (stanza == null) {
            throw new IllegalStateException(node + " did not answer a query of the archive of " + owner);
        }
        return stanza;
    }

    private void record(String owner, String result) {
        String message = find(FORWARDED, result).group();
        requireDateOfThisRun(Instant.parse(attribute(find(DELAY, result).group(), "stamp")), message);
        String from = attribute(message, "from");
        boolean inRoom = attribute(message, "type").equals("groupchat");
        history.write(
                localPart(owner),
                node,
                EventType.ARCHIVED,
                inRoom ? from.substring(from.indexOf('/') + 1) : localPart(from),
                localPart(inRoom ? owner : attribute(message, "to")),
                attribute(message, "id"),
                attribute(find(RESULT, result).group(), "id"));
    }

    /** This process has sent all messages, so their dates lie within its lifetime, whatever the clock of a node says. */
    private void requireDateOfThisRun(Instant date, String message) {
        Instant started =
                Instant.ofEpochMilli(ManagementFactory.getRuntimeMXBean().getStartTime());
        if (date.isBefore(started.minus(MAX_DATE_ERROR))
                || date.isAfter(Instant.now().plus(MAX_DATE_ERROR))) {
            throw new IllegalStateException(node + " has archived " + message + " with the wrong date " + date);
        }
    }

    private static Matcher find(Pattern pattern, String xml) {
        Matcher matcher = pattern.matcher(xml);
        if (!matcher.find()) {
            throw new IllegalStateException("expected " + pattern + " in " + xml);
        }
        return matcher;
    }

    private static String attribute(String tag, String name) {
        int start = tag.indexOf(" " + name + "='");
        if (start < 0) {
            throw new IllegalStateException("expected the attribute " + name + " in " + tag);
        }
        start += name.length() + 3;
        return tag.substring(start, tag.indexOf('\'', start));
    }

    private static String localPart(String jid) {
        return jid.substring(0, jid.indexOf('@'));
    }

    @Override
    public void connected(SimulatedXmppClient person, InetSocketAddress address, boolean resumed) {
        logins.add(resumed);
    }

    @Override
    public void message(SimulatedXmppClient person, ReceivedStanza message) {
        if (message.namespace().equals("urn:xmpp:mam:2")) {
            received.add(message);
        }
    }

    @Override
    public void response(SimulatedXmppClient person, ReceivedStanza iq) {
        if (QUERY_ID.equals(iq.attribute("id"))) {
            received.add(iq);
        }
    }

    @Override
    public void disconnected(SimulatedXmppClient person, InetSocketAddress address, String reason) {
        // Nothing to do: the client resumes its session and then receives the rest of the archive page.
    }

    @Override
    public void returned(SimulatedXmppClient person, String to, String id) {
        // This client sends no messages.
    }

    @Override
    public void left(SimulatedXmppClient person, String from) {
        // This client ignores presence.
    }

    @Override
    public void close() {
        client.close();
        timer.shutdownNow();
    }
}
