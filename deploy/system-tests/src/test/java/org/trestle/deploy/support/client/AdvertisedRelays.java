package org.trestle.deploy.support.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jivesoftware.smack.SmackException;
import org.jivesoftware.smack.XMPPException;
import org.jivesoftware.smack.iqrequest.AbstractIqRequestHandler;
import org.jivesoftware.smack.iqrequest.IQRequestHandler;
import org.jivesoftware.smack.packet.IQ;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.packet.UnparsedIQ;
import org.jxmpp.jid.Jid;
import org.trestle.deploy.support.Await;
import org.trestle.turn.probe.ProbeLogin;

/** The relays that the cluster advertises to a client (XEP-0215). */
public final class AdvertisedRelays {
    private static final String NAMESPACE = "urn:xmpp:extdisco:2";
    private static final Pattern SERVICE = Pattern.compile("<service ([^>]*)>");
    private static final Pattern ATTRIBUTE = Pattern.compile("([a-z]+)=['\"]([^'\"]*)['\"]");

    private final TestClient client;
    private final Jid provider;
    private final List<Service> pushed = new CopyOnWriteArrayList<>();

    private AdvertisedRelays(TestClient client, Jid provider) {
        this.client = client;
        this.provider = provider;
    }

    /** Returns the view of {@code client}, which accepts pushed changes from now on. */
    public static AdvertisedRelays of(TestClient client) {
        return of(client, client.connection().getXMPPServiceDomain());
    }

    /** Like {@link #of(TestClient)}, but asks {@code provider} instead of the server. */
    public static AdvertisedRelays of(TestClient client, Jid provider) {
        AdvertisedRelays relays = new AdvertisedRelays(client, provider);
        client.connection()
                .registerIQRequestHandler(
                        new AbstractIqRequestHandler("services", NAMESPACE, IQ.Type.set, IQRequestHandler.Mode.sync) {
                            @Override
                            public IQ handleIQRequest(IQ push) {
                                relays.pushed.addAll(in(push));
                                return IQ.createResultIQ(push);
                            }
                        });
        return relays;
    }

    /** An advertised service. Missing attributes are empty. */
    public record Service(
            String action, String type, String transport, String host, int port, String username, String password) {
        public ProbeLogin login() {
            return new ProbeLogin(username, password);
        }

        @Override
        public String toString() {
            return action + host + ":" + port;
        }
    }

    /** A request for the list of services. */
    private static final class ServicesRequest extends IQ {
        ServicesRequest() {
            super("services", NAMESPACE);
            setType(Type.get);
        }

        @Override
        protected IQChildElementXmlStringBuilder getIQChildElementBuilder(IQChildElementXmlStringBuilder xml) {
            xml.setEmptyElement();
            return xml;
        }
    }

    /**
     * Polls the server until it advertises {@code count} TCP relays, and returns them in its order. The first request
     * also subscribes the client to changes.
     */
    public List<Service> await(int count) {
        AtomicReference<List<Service>> last = new AtomicReference<>(List.of());
        return Await.until(Await.TIMEOUT, () -> count + " relays are advertised; found only " + last, () -> {
            last.set(ask().stream()
                    .filter(service ->
                            service.type().equals("turn") && service.transport().equals("tcp"))
                    .toList());
            return last.get().size() == count ? last.get() : null;
        });
    }

    /** Polls until the server advertises a TLS relay at this address. */
    public Service awaitSecured(String host, int port) {
        AtomicReference<List<Service>> last = new AtomicReference<>(List.of());
        return Await.until(
                Await.TIMEOUT, () -> "turns at " + host + ":" + port + " is advertised; found only " + last, () -> {
                    last.set(ask());
                    return last.get().stream()
                            .filter(service -> service.type().equals("turns")
                                    && service.host().equals(host)
                                    && service.port() == port)
                            .findFirst()
                            .orElse(null);
                });
    }

    private List<Service> ask() {
        try {
            ServicesRequest question = new ServicesRequest();
            question.setTo(provider);
            IQ answer = client.connection().sendIqRequestAndWaitForResponse(question);
            return in(answer);
        } catch (SmackException | XMPPException refused) {
            throw new AssertionError(refused);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new AssertionError(stopping);
        }
    }

    /** Waits for a push that removes the relay at {@code host}. */
    public void awaitGone(String host) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "a push says that the relay at " + host + " is gone; there were " + pushed,
                () -> pushed.stream()
                        .anyMatch(service -> service.action().equals("delete")
                                && service.type().equals("turn")
                                && service.host().equals(host)));
    }

    private static List<Service> in(Stanza stanza) {
        List<Service> services = new ArrayList<>();
        if (stanza instanceof UnparsedIQ iq && NAMESPACE.equals(iq.getChildElementNamespace())) {
            Matcher found = SERVICE.matcher(iq.getContent());
            while (found.find()) {
                services.add(service(found.group(1)));
            }
        }
        return services;
    }

    private static Service service(String attributes) {
        return new Service(
                value(attributes, "action"),
                value(attributes, "type"),
                value(attributes, "transport"),
                value(attributes, "host"),
                Integer.parseInt(value(attributes, "port")),
                value(attributes, "username"),
                value(attributes, "password"));
    }

    private static String value(String attributes, String name) {
        Matcher found = ATTRIBUTE.matcher(attributes);
        while (found.find()) {
            if (found.group(1).equals(name)) {
                return found.group(2);
            }
        }
        return "";
    }
}
