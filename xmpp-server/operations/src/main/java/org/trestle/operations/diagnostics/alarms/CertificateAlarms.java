package org.trestle.operations.diagnostics.alarms;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.runtime.pki.CertificateProblem;

/** Raises alarms for certificates that expire soon, that clients will reject, or that could not be renewed. */
public final class CertificateAlarms implements AlarmTracker.Source {
    public static final String CERTIFICATE_ENDING = "certificateEnding";
    public static final String CERTIFICATE_REFUSED = "certificateRefused";
    public static final String CERTIFICATE_NAME_MISSING = "certificateNameMissing";
    public static final String CERTIFICATE_NOT_RENEWED = "certificateNotRenewed";

    private final List<Supplier<List<CertificateProblem>>> all;

    /** @param all supplies the certificate problems of each service that presents a certificate */
    public CertificateAlarms(List<Supplier<List<CertificateProblem>>> all) {
        this.all = List.copyOf(all);
    }

    @Override
    public List<Alarm> now() {
        return all.stream()
                .flatMap(concerns -> concerns.get().stream())
                .map(each -> new Alarm(type(each.kind()), each.about(), "error", each.message(), each.remedy()))
                .toList();
    }

    private static String type(CertificateProblem.Kind kind) {
        return switch (kind) {
            case ENDING -> CERTIFICATE_ENDING;
            case REFUSED -> CERTIFICATE_REFUSED;
            case NAME_MISSING -> CERTIFICATE_NAME_MISSING;
            case NOT_RENEWED -> CERTIFICATE_NOT_RENEWED;
        };
    }
}
