package org.trestle.xmpp.feature;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureContext.Stage;
import org.trestle.xmpp.session.InlineBindHandler;
import org.trestle.xmpp.session.StreamNegotiationHooks;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/**
 * Collects what features contribute to streams: stream features, pre-authentication requests, stanzas sent at login,
 * and the accounts that get special treatment. Read-only after installation.
 */
final class StreamHookRegistry implements StreamNegotiationHooks {
    private final Map<String, PreAuthIqHandler> preAuthHandlers = new HashMap<>();
    private final Map<Stage, List<Supplier<@Nullable Element>>> advertised = new EnumMap<>(Stage.class);
    private final List<Function<FullJid, List<Stanza>>> welcomes = new ArrayList<>();
    private final List<String> inlineFeatures = new ArrayList<>();
    private final List<InlineBindHandler> inlineHandlers = new ArrayList<>();
    private Predicate<BareJid> needed = account -> false;
    private Predicate<BareJid> soonMissed = account -> false;

    void advertise(Stage stage, Supplier<@Nullable Element> feature) {
        advertised.computeIfAbsent(stage, first -> new ArrayList<>()).add(feature);
    }

    void preAuthIq(String name, String namespace, PreAuthIqHandler handler) {
        preAuthHandlers.put("{" + namespace + "}" + name, handler);
    }

    void needs(Predicate<BareJid> accounts) {
        needed = needed.or(accounts);
    }

    void beforeBindResult(Function<FullJid, List<Stanza>> stanzas) {
        welcomes.add(stanzas);
    }

    @Override
    public List<Stanza> beforeBindResult(FullJid jid) {
        return welcomes.stream().flatMap(each -> each.apply(jid).stream()).toList();
    }

    void inlineBind(@Nullable String namespace, InlineBindHandler handler) {
        if (namespace != null) {
            inlineFeatures.add(namespace);
        }
        inlineHandlers.add(handler);
    }

    @Override
    public List<String> inlineBindFeatures() {
        return inlineFeatures;
    }

    @Override
    public List<InlineBindHandler> inlineBindHandlers() {
        return inlineHandlers;
    }

    void missesSoon(Predicate<BareJid> accounts) {
        soonMissed = soonMissed.or(accounts);
    }

    @Override
    public boolean needsShortResumption(BareJid account) {
        return soonMissed.test(account);
    }

    @Override
    public boolean isInfrastructure(BareJid account) {
        return needed.test(account);
    }

    @Override
    public List<Element> offered(boolean authenticated) {
        List<Element> offered = new ArrayList<>();
        Stage stage = authenticated ? Stage.AFTER_LOGIN : Stage.BEFORE_LOGIN;
        for (Supplier<@Nullable Element> feature : advertised.getOrDefault(stage, List.of())) {
            Element element = feature.get();
            if (element != null) {
                offered.add(element);
            }
        }
        return offered;
    }

    @Override
    public @Nullable CompletionStage<Stanza> preAuthIq(String domain, Iq request, UnauthenticatedClient client) {
        Payload content = request.content();
        PreAuthIqHandler handler = preAuthHandlers.get("{" + content.firstNamespace() + "}" + content.firstName());
        return handler == null ? null : handler.handle(domain, request, client);
    }
}
