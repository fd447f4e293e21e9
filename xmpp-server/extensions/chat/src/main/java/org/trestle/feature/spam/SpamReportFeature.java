package org.trestle.feature.spam;

import io.micrometer.core.instrument.Counter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.blocking.BlockingFeature;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreRequester;
import org.trestle.xmpp.archive.ArchivePayload;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.session.UserSession;

/** Implements XEP-0377: stores the reports that accompany a block request. It also installs the {@link StrangerFilter}. */
final class SpamReportFeature implements Feature {
    static final String REPORTS_METER = "xmpp.spam.reports";

    private static final String NAMESPACE = "urn:xmpp:reporting:1";

    /** The namespace of versions before 0.3, in which a child element gives the reason. */
    private static final String OLD_NAMESPACE = "urn:xmpp:reporting:0";

    private static final int MAX_MESSAGES_PER_REPORT = 3;
    private static final int MAX_STANZA_ID_CHARS = 128;

    private final BlockingFeature blocking;

    SpamReportFeature(BlockingFeature blocking) {
        this.blocking = blocking;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0377", "Spam Reporting", "0.4.0");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        Counter received = services.registry().counter(REPORTS_METER);
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.disco(OLD_NAMESPACE, IqHandlerScope.SERVER);
        blocking.afterBlock((sender, block) -> store(services, sender, block, received));
        new StrangerFilter(context).install();
    }

    private static CompletionStage<?> store(
            FeatureServices services, UserSession sender, Element block, Counter received) {
        Map<Jid, Element> reports = reportsIn(block);
        if (reports.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Tables tables = services.cluster().tables();
        String reporter = sender.address().bareJid().toString();
        List<CompletableFuture<SpamReport>> complete = reports.entrySet().stream()
                .map(each -> reportedText(services, sender, each.getKey(), each.getValue())
                        .thenApply(text -> new SpamReport(
                                reporter,
                                each.getKey().toString(),
                                reason(each.getValue()),
                                services.timers().now(),
                                comment(each.getValue()),
                                text)))
                .toList();
        return CompletableFuture.allOf(complete.toArray(CompletableFuture<?>[]::new))
                .thenComposeAsync(
                        read -> sender.commit(
                                tables,
                                new SpamReportStore(tables)
                                        .add(
                                                reporter,
                                                complete.stream()
                                                        .map(CompletableFuture::join)
                                                        .toList())),
                        sender::runLater)
                .thenRun(() -> received.increment(complete.size()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(new StanzaErrorException(
                        Condition.RESOURCE_CONSTRAINT,
                        "the address is blocked, but the report could not be stored; send it again later")));
    }

    /** Returns the report for each address of a block request, up to the number that a reporter may have. */
    private static Map<Jid, Element> reportsIn(Element block) {
        Map<Jid, Element> reports = new LinkedHashMap<>();
        for (Element item : block.children()) {
            String text = item.is("item", block.namespace()) ? item.attribute("jid") : null;
            Jid address = text == null ? null : Jid.parse(text);
            Element report = reportIn(item);
            if (address != null && report != null && reports.size() < SpamReportStore.MAX_PER_REPORTER) {
                reports.put(address, report);
            }
        }
        return reports;
    }

    private static @Nullable Element reportIn(Element item) {
        Element report = item.child("report", NAMESPACE);
        return report == null ? item.child("report", OLD_NAMESPACE) : report;
    }

    private static String reason(Element report) {
        for (String reason : List.of("spam", "abuse")) {
            if (("urn:xmpp:reporting:" + reason).equals(report.attribute("reason"))
                    || report.child(reason, OLD_NAMESPACE) != null) {
                return reason;
            }
        }
        return "other";
    }

    /** Profanity sends the user's text in a {@code body} element. */
    private static String comment(Element report) {
        return report.children().stream()
                .filter(child -> child.is("text", report.namespace()) || child.is("body", Namespaces.CLIENT))
                .map(Element::text)
                .collect(Collectors.joining("\n"));
    }

    /**
     * Reads the messages that a report refers to from the reporter's archive. Only messages from the reported address
     * count, so that a reporter cannot attribute other text to it. The text is empty if the archive cannot supply them.
     */
    private static CompletableFuture<String> reportedText(
            FeatureServices services, UserSession sender, Jid reported, Element report) {
        List<String> ids = report.children("stanza-id", "urn:xmpp:sid:0").stream()
                .map(child -> Objects.requireNonNullElse(child.attribute("id"), ""))
                .filter(id -> !id.isEmpty() && id.length() <= MAX_STANZA_ID_CHARS)
                .distinct()
                .limit(MAX_MESSAGES_PER_REPORT)
                .toList();
        if (ids.isEmpty()) {
            return CompletableFuture.completedFuture("");
        }
        ArchiveIdentifier archive =
                ArchiveIdentifier.messagesOf(sender.address().bareJid().toString());
        return services.store()
                .readFor(
                        new StoreRequester(sender.principal(), sender::isClosed),
                        reader -> reader.query(ArchiveQuery.of(archive).ids(ids).build()))
                .thenApply(page -> page.records().stream()
                        .map(record -> bodyFrom(reported, ArchivePayload.decode(record.payload())))
                        .filter(body -> !body.isEmpty())
                        .collect(Collectors.joining("\n")))
                .exceptionally(missingOrUnreadable -> "")
                .toCompletableFuture();
    }

    private static String bodyFrom(Jid reported, Message message) {
        Jid from = message.from();
        Element body = message.child("body", Namespaces.CLIENT);
        boolean matches = from != null
                && (reported.equals(from)
                        || reported.equals(from.bare())
                        || reported.toString().equals(from.domain()));
        return matches && body != null ? body.text() : "";
    }
}
