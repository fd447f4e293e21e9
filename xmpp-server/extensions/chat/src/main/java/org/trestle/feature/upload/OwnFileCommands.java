package org.trestle.feature.upload;

import com.google.common.primitives.Ints;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;

/** Offers users two ad-hoc commands (XEP-0050): one lists their uploaded files, and the other deletes some of them. */
final class OwnFileCommands {
    private static final String NAMESPACE = "urn:trestle:uploads:0";
    private static final String FILES = "files";
    private static final String PAGE = "page";

    /** A page of files with the longest names fits into one stanza. */
    private static final int PAGE_FILES = 50;

    private final UploadService uploads;
    private final String account;

    OwnFileCommands(UploadService uploads, String account) {
        this.uploads = uploads;
        this.account = account;
    }

    /** @param uploads supplies null on a node without uploads. The commands also work while new uploads are disabled */
    static List<AdHocCommand> create(FeatureServices services, Supplier<@Nullable UploadService> uploads) {
        return List.of(
                new Command(services, uploads, NAMESPACE + "#list", "Show My Files", OwnFileCommands::list),
                new Command(services, uploads, NAMESPACE + "#delete", "Delete My Files", OwnFileCommands::delete));
    }

    CompletionStage<AdHocStep> list() {
        return askForPage(this::show);
    }

    CompletionStage<AdHocStep> delete() {
        return askForPage(this::choose);
    }

    private CompletionStage<AdHocStep> askForPage(Function<List<UploadRecord>, CompletionStage<AdHocStep>> handler) {
        int pages = Math.ceilDiv(uploads.store.totals(account).files(), PAGE_FILES);
        if (pages <= 1) {
            return open(1, handler);
        }
        DataForm form = DataForm.of(
                DataForm.Type.FORM,
                NAMESPACE,
                "My Files",
                "Your files fill " + pages + " pages. The first page has the newest.",
                List.of(Field.of(Field.Kind.TEXT_SINGLE, PAGE, "Page", "1").asRequired()));
        return CompletableFuture.completedFuture(new AdHocStep.FormRequest(form, false, submitted -> {
            Integer page = Ints.tryParse(
                    Objects.requireNonNullElse(submitted.value(PAGE), "").strip());
            return page == null || page < 1 || page > pages
                    ? AdHocStep.badPayload("the page must be a number from 1 to " + pages)
                    : open(page, handler);
        }));
    }

    private CompletionStage<AdHocStep> open(
            int page, Function<List<UploadRecord>, CompletionStage<AdHocStep>> handler) {
        return uploads.filesOf(account)
                .thenCompose(all -> handler.apply(all.stream()
                        .skip((page - 1L) * PAGE_FILES)
                        .limit(PAGE_FILES)
                        .toList()));
    }

    private CompletionStage<AdHocStep> show(List<UploadRecord> page) {
        String origin = Objects.requireNonNullElse(uploads.origin(), "");
        String[] lines = page.stream()
                .map(upload -> label(upload) + " " + origin + upload.path())
                .toArray(String[]::new);
        UploadStore.Totals used = uploads.store.totals(account);
        String usage = ByteSizeFormat.format(used.bytes()) + " of "
                + ByteSizeFormat.format(uploads.settings.policy().accountBytes()) + " in "
                + Plurals.count(used.files(), "file");
        return AdHocStep.done(DataForm.result(
                NAMESPACE,
                List.of(
                        Field.of(Field.Kind.TEXT_SINGLE, "usage", "Used", usage),
                        Field.of(Field.Kind.TEXT_MULTI, FILES, "Files", lines))));
    }

    private CompletionStage<AdHocStep> choose(List<UploadRecord> page) {
        if (page.isEmpty()) {
            return report("There are no files to delete.");
        }
        Field field = Field.of(Field.Kind.LIST_MULTI, FILES, "Files")
                .withOptions(page.stream()
                        .map(upload -> new Field.Option(label(upload), upload.id()))
                        .toList())
                .asRequired();
        DataForm form = DataForm.of(
                DataForm.Type.FORM,
                NAMESPACE,
                "Deleting Files",
                "The links to the selected files stop working for everybody. This cannot be undone.",
                List.of(field));
        Set<String> offered = page.stream().map(UploadRecord::id).collect(Collectors.toSet());
        return AdHocStep.ask(form, submitted -> {
            Set<String> chosen = Set.copyOf(submitted.values(FILES));
            return chosen.isEmpty() || !offered.containsAll(chosen)
                    ? AdHocStep.badPayload("select at least one of the listed files")
                    : delete(chosen);
        });
    }

    private CompletionStage<AdHocStep> delete(Set<String> ids) {
        List<UploadRecord> files =
                ids.stream().map(uploads.store::get).filter(Objects::nonNull).toList();
        return uploads.store
                .delete(files)
                .thenCompose(deleted -> uploads.cluster.tables().awaitAppliedEverywhere())
                .thenCompose(applied -> report("Deleted " + Plurals.count(files.size(), "file") + "."))
                .exceptionallyCompose(failure -> AdHocStep.refused(
                        CommitFailureStanzaErrors.error(failure, "the deletion was not confirmed; try again")));
    }

    private static CompletionStage<AdHocStep> report(String text) {
        return AdHocStep.done(
                DataForm.result(NAMESPACE, List.of(Field.of(Field.Kind.TEXT_SINGLE, "result", "Result", text))));
    }

    private static String label(UploadRecord upload) {
        return upload.name() + " (" + ByteSizeFormat.format(upload.size()) + ", "
                + upload.created().truncatedTo(ChronoUnit.SECONDS) + ")";
    }

    /** A command that the sessions of registered accounts may execute. */
    private record Command(
            FeatureServices services,
            Supplier<@Nullable UploadService> uploads,
            String node,
            String title,
            Function<OwnFileCommands, CompletionStage<AdHocStep>> first)
            implements AdHocCommand {
        @Override
        public boolean permits(Jid requester) {
            return uploads.get() != null
                    && requester instanceof FullJid
                    && services.domains().test(requester.domain())
                    && services.accounts().isRegistered(requester.bare().toString());
        }

        @Override
        public CompletionStage<AdHocStep> begin(Jid requester) {
            return first.apply(new OwnFileCommands(
                    Objects.requireNonNull(uploads.get()), requester.bare().toString()));
        }
    }
}
