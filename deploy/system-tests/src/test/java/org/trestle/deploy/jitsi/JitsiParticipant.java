package org.trestle.deploy.jitsi;

import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Await;

/**
 * A meeting participant that reconnects as lib-jitsi-meet does. It knows one URL, tries to resume three times, and gives up at
 * once on a stream error or a failed resumption.
 */
final class JitsiParticipant implements AutoCloseable {
    private static final String SM = " xmlns='urn:xmpp:sm:3'";
    private static final String CLOSED = "";
    private static final Pattern STANZA = Pattern.compile("<(message|presence|iq)\\b");
    private static final Pattern BODY = Pattern.compile("<body>([^<]*)</body>");

    /** The shortest delays that lib-jitsi-meet chooses. */
    private static final List<Duration> RETRY_DELAYS =
            List.of(Duration.ofMillis(1500), Duration.ofSeconds(3), Duration.ofMillis(4500));

    /**
     * The listener runs on the thread that reads the socket. On another thread, the JDK's WebSocket often misses the end of a
     * connection that directly follows a frame, and the participant would never reconnect.
     */
    private final HttpClient http =
            HttpClient.newBuilder().executor(Runnable::run).build();

    private final String url;
    private final String domain;
    private final String room;
    private final Thread thread = new Thread(this::run, "participant");
    private final List<String> messages = new CopyOnWriteArrayList<>();
    private final List<String> faults = new CopyOnWriteArrayList<>();
    private final AtomicInteger resumptions = new AtomicInteger();

    /** Every stanza sent since stream management was enabled. This list also guards the socket. */
    private final List<String> sent = new ArrayList<>();

    private BlockingQueue<String> frames = new LinkedBlockingQueue<>();
    private @Nullable WebSocket socket;
    private boolean ready;
    private String resumptionId = "";
    private int received;

    private JitsiParticipant(String site, String domain, String meeting) {
        this.url = "ws://" + site + "/xmpp-websocket?room=" + meeting;
        this.domain = domain;
        this.room = meeting + "@conference." + domain;
        thread.setDaemon(true);
    }

    /** Joins at the first attempt, because Jitsi's page does not retry that. */
    static JitsiParticipant join(String site, String domain, String meeting) throws Exception {
        JitsiParticipant participant = new JitsiParticipant(site, domain, meeting);
        participant.enter();
        participant.thread.start();
        return participant;
    }

    private void enter() throws Exception {
        logIn(url);
        write("<iq xmlns='jabber:client' type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>");
        String nick = await("<jid>([0-9a-f]{8})").group(1);
        write("<enable" + SM + " resume='true'/>");
        resumptionId = await("<enabled [^>]*id='([^']+)'").group(1);
        received = 0;
        resend(0);
        send("<presence xmlns='jabber:client' to='" + room + "/" + nick
                + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
        await("code=.110");
    }

    private void logIn(String address) throws Exception {
        frames = new LinkedBlockingQueue<>();
        WebSocket opened = http.newWebSocketBuilder()
                .subprotocols("xmpp")
                .buildAsync(URI.create(address), new Reader(frames))
                .get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        synchronized (sent) {
            socket = opened;
        }
        String open = "<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' to='" + domain + "' version='1.0'/>";
        write(open);
        await("ANONYMOUS");
        write("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'/>");
        await("<success");
        write(open);
        await("<bind");
    }

    private void run() {
        try {
            while (true) {
                if (handle(frames.take()).equals(CLOSED)) {
                    resume();
                }
            }
        } catch (InterruptedException closed) {
            // The test is over.
        } catch (Exception | AssertionError failure) {
            faults.add(failure.toString());
        }
    }

    private void resume() throws Exception {
        synchronized (sent) {
            ready = false;
        }
        List<String> attempts = new ArrayList<>();
        for (Duration delay : RETRY_DELAYS) {
            Thread.sleep(delay.toMillis());
            try {
                logIn(url + "&previd=" + URLEncoder.encode(resumptionId, StandardCharsets.UTF_8));
                write("<resume" + SM + " previd='" + resumptionId + "' h='" + received + "'/>");
                resend(Integer.parseInt(await("<resumed [^>]*h='(\\d+)'").group(1)));
                resumptions.incrementAndGet();
                return;
            } catch (ExecutionException refused) {
                attempts.add(refused.toString());
            }
        }
        throw new AssertionError("gave up after three attempts: " + attempts);
    }

    private void resend(int handled) {
        synchronized (sent) {
            sent.subList(handled, sent.size()).forEach(this::write);
            ready = true;
        }
    }

    private Matcher await(String regex) throws InterruptedException, ExecutionException {
        while (true) {
            String frame = frames.poll(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (frame == null || frame.equals(CLOSED)) {
                throw new ExecutionException("the connection ended before " + regex, null);
            }
            Matcher matcher = Pattern.compile(regex).matcher(handle(frame));
            if (matcher.find()) {
                return matcher;
            }
        }
    }

    private String handle(String frame) {
        if (frame.startsWith("<stream:error") || frame.startsWith("<close") || frame.startsWith("<fail")) {
            throw new AssertionError("the participant lost its meeting: " + frame);
        } else if (frame.startsWith("<r ")) {
            write("<a" + SM + " h='" + received + "'/>");
        } else if (STANZA.matcher(frame).lookingAt()) {
            received++;
            Matcher body = BODY.matcher(frame);
            if (frame.contains("type='unavailable'") || frame.contains("type='error'")) {
                faults.add(frame);
            } else if (body.find()) {
                messages.add(body.group(1));
            }
        }
        return frame;
    }

    /** Sends a message to the meeting, or queues it until the session is resumed. */
    void sendMessage(String text) {
        send("<message xmlns='jabber:client' type='groupchat' to='" + room + "'><body>" + text + "</body></message>");
    }

    private void send(String stanza) {
        synchronized (sent) {
            sent.add(stanza);
            if (ready) {
                write(stanza);
            }
        }
    }

    /** A write that fails is ignored, because the reader reports the end of the connection. */
    private void write(String frame) {
        synchronized (sent) {
            if (socket != null) {
                socket.sendText(frame, true).exceptionally(lost -> null).join();
            }
        }
    }

    List<String> messages() {
        return List.copyOf(messages);
    }

    /** Departures and errors that this participant saw, and the reason why it left, if it did. */
    List<String> faults() {
        return List.copyOf(faults);
    }

    int resumptions() {
        return resumptions.get();
    }

    @Override
    public void close() {
        thread.interrupt();
        synchronized (sent) {
            if (socket != null) {
                socket.abort();
            }
        }
    }

    private static final class Reader implements WebSocket.Listener {
        private final BlockingQueue<String> frames;
        private final StringBuilder partial = new StringBuilder();

        Reader(BlockingQueue<String> frames) {
            this.frames = frames;
        }

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
            partial.append(text);
            if (last) {
                frames.add(partial.toString());
                partial.setLength(0);
            }
            from.request(1);
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket from, int status, String reason) {
            frames.add(CLOSED);
            return null;
        }

        @Override
        public void onError(WebSocket from, Throwable error) {
            frames.add(CLOSED);
        }
    }
}
