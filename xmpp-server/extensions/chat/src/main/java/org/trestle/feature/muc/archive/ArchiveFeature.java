package org.trestle.feature.muc.archive;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.model.ArchivedMessage;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.feature.muc.protocol.RoomQuery;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.archive.ArchiveRequest;
import org.trestle.xmpp.archive.ArchiveResults;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/**
 * Message Archive Management (XEP-0313) for rooms. A room whose messages are kept in the persistent archive store is
 * read through {@link StoredRoomArchive}. For any other room, such as a Jitsi meeting, queries are answered from the
 * discussion history.
 */
public final class ArchiveFeature implements Feature, RoomExtension {
    static final String NAMESPACE = ArchiveRequest.NAMESPACE;

    /**
     * The maximum size of one page of results. All results of a page are sent at once, so they must fit into the
     * session's buffer of unacknowledged stanzas.
     */
    private static final int MAX_PAGE_BYTES = 512 << 10;

    /** The maximum length of a query ID. It is limited because every result message repeats the ID. */
    private static final int MAX_QUERY_ID_CHARS = 1024;

    private final MucFeature muc;

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public ArchiveFeature(MucFeature muc) {
        this.muc = muc;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0313", "Message Archive Management", "1.1.3");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(this);
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(info(), new ImplementedSpecification("XEP-0059", "Result Set Management", "1.0"));
    }

    @Override
    public List<String> features() {
        return ArchiveRequest.FEATURES;
    }

    @Override
    public boolean handles(Iq.Type type, Element request) {
        return request.is("query", NAMESPACE) || (type == Iq.Type.GET && request.is("metadata", NAMESPACE));
    }

    @Override
    public void handle(RoomQuery query) throws RoomException {
        Iq iq = query.iq();
        RoomException.when(
                query.request().attribute("node") != null, Condition.ITEM_NOT_FOUND, "the room archive has no nodes");
        if (iq.type() == Iq.Type.SET) {
            query.readStore(() -> query.isArchived()
                    ? new StoredRoomArchive(query).results()
                    : CompletableFuture.completedFuture(results(query)));
        } else if (query.request().is("metadata", NAMESPACE)) {
            query.readStore(() -> query.isArchived()
                    ? new StoredRoomArchive(query).metadata()
                    : CompletableFuture.completedFuture(List.of(iq.result(metadata(query.history())))));
        } else {
            query.read(() -> List.of(iq.result(ArchiveRequest.form())));
        }
    }

    private static List<Stanza> results(RoomQuery query) throws RoomException {
        Element request = query.request();
        String queryId = request.attribute("queryid");
        RoomException.when(
                queryId != null && queryId.length() > MAX_QUERY_ID_CHARS,
                Condition.NOT_ACCEPTABLE,
                "queryid is too long");
        List<ArchivedMessage> all = query.history();
        ResultSetPage<ArchivedMessage> page;
        try {
            page = ResultSetPage.of(request, all, ArchiveFilter.of(request, all), ArchivedMessage::id);
        } catch (StanzaErrorException refused) {
            throw new RoomException(refused.error());
        }
        while (page.items().size() > 1 && bytes(page) > MAX_PAGE_BYTES) {
            page = page.atMost(page.items().size() - 1);
        }
        List<Stanza> answers = new ArrayList<>();
        for (ArchivedMessage each : page.items()) {
            answers.add(ArchiveResults.result(
                    query.room(),
                    query.requester(),
                    queryId,
                    each.id(),
                    each.at().toEpochMilli(),
                    each.message()));
        }
        if (request.child("flip-page", NAMESPACE) != null) {
            Collections.reverse(answers);
        }
        Element fin = Element.of("fin", NAMESPACE)
                .attribute("complete", page.isLast() ? "true" : null)
                .child(page.set())
                .build();
        answers.add(query.iq().result(fin));
        return answers;
    }

    private static int bytes(ResultSetPage<ArchivedMessage> page) {
        return page.items().stream()
                .mapToInt(each -> each.message().payload().length)
                .sum();
    }

    private static Element metadata(List<ArchivedMessage> all) {
        Element.Builder metadata = Element.of("metadata", NAMESPACE);
        if (!all.isEmpty()) {
            metadata.child(edge("start", all.get(0))).child(edge("end", all.getLast()));
        }
        return metadata.build();
    }

    private static Element edge(String name, ArchivedMessage archived) {
        return Element.of(name, NAMESPACE)
                .attribute("id", archived.id())
                .attribute("timestamp", archived.at().toString())
                .build();
    }
}
