package org.trestle.feature.pubsub.vcard;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.feature.pubsub.store.PubSubIndexStore;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.session.UserSession;

/**
 * Adds the hash of an account's avatar to its available presence (XEP-0398 4). The presence is parsed only if the
 * account has an avatar, which takes one lookup to determine. For guests, even that lookup is skipped.
 *
 * <p>A client prevents that with an empty {@code photo}.
 */
public final class AvatarPresence {
    private static final String UPDATE = "vcard-temp:x:update";

    private final FeatureServices services;
    private final PubSubIndexStore index;

    public AvatarPresence(FeatureServices services, PubSubIndexStore index) {
        this.services = services;
        this.index = index;
    }

    /** Returns the presence with the current hash, unless the client has sent an empty {@code photo} to hide its avatar. */
    public Presence withHash(UserSession session, Presence presence) {
        String hash = session.priority() == Priority.ANONYMOUS
                ? null
                : index.avatarHash(session.address().bareJid());
        if (hash == null) {
            return presence;
        }
        String sent = photo(presence);
        if (hash.equals(sent) || "".equals(sent)) {
            return presence;
        }
        return withContent(
                presence,
                withoutUpdate(presence)
                        .with(Element.of("x", UPDATE).child("photo", hash).build()));
    }

    /** Broadcasts the presence of the account's sessions on this node again, so that contacts learn of the new avatar. */
    public void avatarChanged(String account, @Nullable String oldHash) {
        for (Binding binding : services.cluster().directory().bindings(account)) {
            if (services.endpoints().get(binding.session()) instanceof UserSession session) {
                session.runLater(() -> session.presenceState().rebroadcast(last -> {
                    boolean isStale = oldHash != null && oldHash.equals(photo(last));
                    return withHash(session, isStale ? withContent(last, withoutUpdate(last)) : last);
                }));
            }
        }
    }

    private static @Nullable String photo(Presence presence) {
        Element update = presence.child("x", UPDATE);
        Element photo = update == null ? null : update.child("photo", UPDATE);
        return photo == null ? null : photo.text().strip();
    }

    private static Payload withoutUpdate(Presence presence) {
        return presence.child("x", UPDATE) == null
                ? presence.content()
                : Payload.of(presence.children().stream()
                        .filter(child -> !child.is("x", UPDATE))
                        .toArray(Element[]::new));
    }

    private static Presence withContent(Presence presence, Payload content) {
        return new Presence(presence.type(), presence.to(), presence.from(), presence.id(), presence.lang(), content);
    }
}
