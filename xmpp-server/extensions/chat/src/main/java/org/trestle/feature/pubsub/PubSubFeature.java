package org.trestle.feature.pubsub;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.pubsub.bookmarks.PrivateXml;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.notify.EventNotifier;
import org.trestle.feature.pubsub.notify.InterestTracker;
import org.trestle.feature.pubsub.protocol.PubSubDiscovery;
import org.trestle.feature.pubsub.protocol.PubSubDispatcher;
import org.trestle.feature.pubsub.protocol.PubSubIqTransactionRunner;
import org.trestle.feature.pubsub.protocol.PubSubService;
import org.trestle.feature.pubsub.store.PubSubScheduler;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.feature.pubsub.store.RemotePepInterestStore;
import org.trestle.feature.pubsub.vcard.AccountVCard;
import org.trestle.feature.pubsub.vcard.AvatarPresence;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.session.PresenceExtension;
import org.trestle.xmpp.session.UserSession;

/**
 * Builds and connects PEP, the publish-subscribe service, vCards and private XML. They are one feature because vCards
 * and bookmarks are stored in PEP nodes. All of them are offered only when every cluster node runs a release with the
 * persistent store.
 *
 * <p>These parts of XEP-0060 are not implemented: collection nodes, subscription options and the access model
 * "authorize".
 */
public final class PubSubFeature implements Feature {
    static final List<IqHandlerScope> ACCOUNT_SCOPES =
            List.of(IqHandlerScope.ACCOUNT, IqHandlerScope.SUBSCRIBER, IqHandlerScope.STRANGER);

    private static final List<String> CONVERSIONS = List.of(
            PubSubNamespaces.BOOKMARKS + "#compat",
            PubSubNamespaces.BOOKMARKS + "#compat-pep",
            "urn:xmpp:bookmarks-conversion:0",
            "urn:xmpp:pep-vcard-conversion:0");

    private static final List<String> STORAGE =
            List.of(AccountVCard.NAMESPACE, AccountVCard.VCARD4_NAMESPACE, PrivateXml.NAMESPACE);

    private @Nullable RoomBookmarks bookmarks;

    /** Returns the access to bookmarks for features that are installed after this one. */
    public RoomBookmarks bookmarks() {
        return Objects.requireNonNull(bookmarks, "the pubsub feature must be installed first");
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0163", "Personal Eventing Protocol", "1.2.2");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(
                info(),
                new ImplementedSpecification("XEP-0048", "Bookmarks", "1.2"),
                new ImplementedSpecification("XEP-0049", "Private XML Storage", "1.2"),
                new ImplementedSpecification("XEP-0054", "vcard-temp", "1.3.0"),
                new ImplementedSpecification(
                        "XEP-0060", "Publish-Subscribe", "1.26.0", ImplementedSpecification.State.PARTIAL, "0.1"),
                new ImplementedSpecification("XEP-0084", "User Avatar", "1.1.4"),
                new ImplementedSpecification("XEP-0153", "vCard-Based Avatars", "1.1.1"),
                new ImplementedSpecification("XEP-0222", "Persistent Storage of Public Data via PubSub", "1.0"),
                new ImplementedSpecification("XEP-0223", "Persistent Storage of Private Data via PubSub", "1.1.1"),
                new ImplementedSpecification("XEP-0292", "vCard4 Over XMPP", "0.12.0"),
                new ImplementedSpecification("XEP-0398", "User Avatar to vCard-Based Avatars Conversion", "1.0.0"),
                new ImplementedSpecification("XEP-0402", "PEP Native Bookmarks", "1.2.0"),
                new ImplementedSpecification("XEP-0411", "Bookmarks Conversion", "1.1.0"));
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        PubSubStore store = new PubSubStore(services.cluster(), services.store(), services.timers());
        RemotePepInterestStore remote = new RemotePepInterestStore(services.cluster(), services.timers());
        PubSubScheduler scheduler = new PubSubScheduler(services);
        EventNotifier notifier = new EventNotifier(context, remote);
        PubSubIqTransactionRunner runner =
                new PubSubIqTransactionRunner(store, scheduler, notifier, services.registry());
        bookmarks = new RoomBookmarks(services.cluster(), runner);
        PubSubDispatcher dispatcher = new PubSubDispatcher(context, store.index(), runner);
        PubSubDiscovery discovery = new PubSubDiscovery(context, store, runner);

        for (IqHandlerScope scope : ACCOUNT_SCOPES) {
            for (Iq.Type type : List.of(Iq.Type.GET, Iq.Type.SET)) {
                context.iq(
                        type,
                        "pubsub",
                        PubSubNamespaces.PUBSUB,
                        scope,
                        AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                        dispatcher::handle);
                context.iq(
                        type,
                        "pubsub",
                        PubSubNamespaces.OWNER,
                        scope,
                        AccessRule.AUTHENTICATED.costing(RequestCost.STORE),
                        dispatcher::handle);
            }
        }
        context.privileges().onBehalfOfUser(PubSubNamespaces.PUBSUB, dispatcher::handle);
        context.privileges().onBehalfOfUser(PubSubNamespaces.OWNER, dispatcher::handle);
        new VCardAndPrivateXmlHandlers(context, runner).install();

        PubSubService service = new PubSubService(context, dispatcher, discovery);
        context.serve("pubsub", AccessRule.AUTHENTICATED.costing(RequestCost.STORE), service);
        context.discovery().items(service::items);
        context.discovery().accountNodes(discovery);
        announce(context);

        InterestTracker interests = new InterestTracker(context, store, remote, notifier, scheduler);
        interests.install();
        AvatarPresence avatars = new AvatarPresence(services, store.index());
        context.untilClosed(store.index().watchAvatars(avatars::avatarChanged));
        context.presence().get().extend(new PresenceExtension() {
            @Override
            public Presence outgoing(UserSession session, Presence presence) {
                return avatars.withHash(session, presence);
            }

            @Override
            public void subscriberAdded(BareJid account, Jid contact) {
                interests.onSubscriberAdded(account, contact);
            }
        });
    }

    private static void announce(FeatureContext context) {
        Set<String> features = PubSubDiscovery.features(true);
        features.addAll(CONVERSIONS);
        features.addAll(STORAGE);
        DiscoInfo pep = new DiscoInfo(new DiscoInfo.Identity("pubsub", "pep", null), features);
        context.discovery().accountInfo(account -> context.services().accounts().isTemporary(account) ? null : pep);
        // Also announce vCards, private XML and basic publishing in the server's disco#info. Smack and older clients
        // look for these features there instead of in the account's disco#info.
        Stream.concat(
                        STORAGE.stream(),
                        Stream.of("", "#publish", "#access-whitelist").map(suffix -> PubSubNamespaces.PUBSUB + suffix))
                .forEach(namespace -> context.discovery().feature(namespace, IqHandlerScope.SERVER));
    }
}
