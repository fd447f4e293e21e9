package org.trestle.feature.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.cluster.api.Change;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadUsage;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.xmpp.feature.AdHocStep;

/** Users and operators see a full quota, and can free it. */
final class UploadQuotaTest {
    private static final String ALICE = "alice@example.com";

    private final InMemoryMembers members = new InMemoryMembers();
    private UploadService uploads;
    private int files;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        DiskBlobStore disk = new DiskBlobStore(directory, () -> Long.MAX_VALUE);
        uploads = new UploadService(
                members.add(), disk, location -> disk, () -> "https://example.com", members, new SimpleMeterRegistry());
    }

    @AfterEach
    void stop() {
        uploads.close();
    }

    private UploadRecord add(String account, UploadUsage usage) {
        UploadRecord.Stored content = new UploadRecord.Stored("blob", "", List.of(), false);
        files++;
        UploadRecord upload = new UploadRecord(
                account,
                "%032x".formatted(files),
                "file" + files,
                "text/plain",
                1,
                Instant.ofEpochSecond(files),
                content,
                usage,
                Change.ABSENT);
        uploads.store.save(upload);
        return upload;
    }

    private static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
    }

    private void reserve() {
        await(uploads.reserve(Jid.of(ALICE), LoginCredential.UNRECORDED, "a", 1, null));
    }

    private void setQuota(long bytes) {
        uploads.settings.save(new UploadPolicy(true, "", 1, bytes, 1L << 40, UploadPolicy.UNLIMITED, true));
    }

    private List<Alarm> alarms() {
        return new UploadDiagnostics("node", uploads).now();
    }

    private static AdHocStep submit(AdHocStep step, String name, String value) {
        DataForm form = DataForm.of(
                DataForm.Type.SUBMIT, "urn:trestle:uploads:0", null, null, List.of(Field.result(name, List.of(value))));
        return await(assertInstanceOf(AdHocStep.FormRequest.class, step).then().submitted(form));
    }

    private static List<String> listed(AdHocStep step) {
        return DataForm.read(assertInstanceOf(AdHocStep.Done.class, step).payload())
                .values("files");
    }

    @Test
    void theNumberOfFilesFollowsTheQuotaAndARefusalRaisesAnAlarm() {
        assertEquals(65_536, uploads.slots.maxFiles(UploadPolicy.DEFAULT));
        setQuota(1 << 20);
        IntStream.range(0, 2000).forEach(i -> add(ALICE, UploadUsage.NONE));
        assertEquals(List.of(), alarms());

        assertThrows(CompletionException.class, this::reserve);
        assertEquals(UploadDiagnostics.UPLOAD_QUOTA_FULL, alarms().getFirst().type());
        assertTrue(alarms().getFirst().description().contains(ALICE));

        setQuota(UploadPolicy.DEFAULT.accountBytes());
        assertEquals(List.of(), alarms());
        reserve();
    }

    @Test
    void aUserListsAndDeletesOnlyTheirOwnFiles() {
        UploadRecord own = add(ALICE, UploadUsage.NONE);
        UploadRecord ofBob = add("bob@example.com", UploadUsage.NONE);
        UploadRecord ofNamesake = add(ALICE, UploadUsage.NONE.withOwnedThrough(1));
        OwnFileCommands commands = new OwnFileCommands(uploads, ALICE);

        assertEquals(
                List.of("file1 (" + ByteSizeFormat.format(1) + ", 1970-01-01T00:00:01Z) https://example.com"
                        + own.path()),
                listed(await(commands.list())));
        AdHocStep form = await(commands.delete());
        assertInstanceOf(AdHocStep.Refused.class, submit(form, "files", ofBob.id()));
        assertInstanceOf(AdHocStep.Refused.class, submit(form, "files", ofNamesake.id()));
        assertInstanceOf(AdHocStep.Done.class, submit(form, "files", own.id()));

        assertEquals(
                Set.of(ofBob.id(), ofNamesake.id()),
                uploads.store.all().map(UploadRecord::id).collect(Collectors.toSet()));
        assertEquals(0, uploads.store.totals(ALICE).files());
    }

    @Test
    void theOldestFilesAreOnTheLastPage() {
        IntStream.range(0, 51).forEach(i -> add(ALICE, UploadUsage.NONE));
        AdHocStep form = await(new OwnFileCommands(uploads, ALICE).list());

        assertEquals(50, listed(submit(form, "page", "1")).size());
        assertTrue(listed(submit(form, "page", "2")).getFirst().startsWith("file1 "));
        assertInstanceOf(AdHocStep.Refused.class, submit(form, "page", "3"));
        assertInstanceOf(AdHocStep.Refused.class, submit(form, "page", "last"));
    }
}
