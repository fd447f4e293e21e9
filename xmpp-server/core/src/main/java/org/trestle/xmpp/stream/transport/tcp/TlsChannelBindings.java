package org.trestle.xmpp.stream.transport.tcp;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.net.TlsExporter;

/** The channel bindings of one TLS connection. Binding data is computed only when a client uses it. */
final class TlsChannelBindings implements ChannelBindings {
    static final String SERVER_END_POINT = "tls-server-end-point";

    private final SSLSession session;
    private final byte @Nullable [] exporterSecret;
    private final @Nullable X509Certificate own;
    private final List<String> types;

    /** @param exporterSecret the secret to use if the session itself cannot export keying material */
    TlsChannelBindings(SSLSession session, byte @Nullable [] exporterSecret) {
        this.session = session;
        this.exporterSecret = session.getProtocol().equals("TLSv1.3") ? exporterSecret : null;
        Certificate[] chain = session.getLocalCertificates();
        own = chain != null && chain.length > 0 && chain[0] instanceof X509Certificate first ? first : null;
        List<String> found = new ArrayList<>(2);
        if (this.exporterSecret != null || TlsExporter.offeredBy(session)) {
            found.add(TlsExporter.TYPE);
        }
        if (own != null && hash(own) != null) {
            found.add(SERVER_END_POINT);
        }
        types = List.copyOf(found);
    }

    @Override
    public List<String> types() {
        return types;
    }

    @Override
    public byte @Nullable [] data(String type) {
        return switch (type) {
            case TlsExporter.TYPE ->
                exporterSecret == null ? TlsExporter.data(session) : TlsExporter.data(exporterSecret);
            case SERVER_END_POINT -> serverEndPoint();
            default -> null;
        };
    }

    /** Returns the hash of the server's certificate (RFC 5929 4.1). */
    private byte @Nullable [] serverEndPoint() {
        String hash = own == null ? null : hash(own);
        if (own == null || hash == null) {
            return null;
        }
        try {
            return MessageDigest.getInstance(hash).digest(own.getEncoded());
        } catch (NoSuchAlgorithmException | CertificateEncodingException failure) {
            return null;
        }
    }

    /**
     * Returns the hash algorithm of the certificate's signature, with SHA-256 replacing MD5 and SHA-1, or null if it
     * has none.
     */
    private static @Nullable String hash(X509Certificate certificate) {
        String signature = certificate.getSigAlgName().toUpperCase(Locale.ROOT);
        int with = signature.indexOf("WITH");
        String hash = signature.equals("RSASSA-PSS")
                ? hashOfParameters(certificate)
                : with < 0 ? "" : signature.substring(0, with);
        return switch (hash.replace("-", "")) {
            case "SHA384" -> "SHA-384";
            case "SHA512" -> "SHA-512";
            case "SHA224" -> "SHA-224";
            case "MD5", "SHA1", "SHA256" -> "SHA-256";
            default -> null;
        };
    }

    /**
     * Returns the hash algorithm in the parameters of the certificate's signature. RSASSA-PSS specifies its hash
     * algorithm as a parameter (RFC 4055 3.1), which defaults to SHA-1.
     */
    private static String hashOfParameters(X509Certificate certificate) {
        byte[] encoded = certificate.getSigAlgParams();
        if (encoded == null) {
            return "SHA1";
        }
        try {
            AlgorithmParameters parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
            parameters.init(encoded);
            return parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
        } catch (GeneralSecurityException | IOException failure) {
            return "";
        }
    }
}
