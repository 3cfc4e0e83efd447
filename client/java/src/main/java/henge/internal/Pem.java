package henge.internal;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads certificates and keys as OpenSSL does. Text around the blocks, and blocks of other kinds, don't matter. */
final class Pem {
  private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----",
      Pattern.DOTALL);
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final byte[] VERSION_0 = {0x02, 1, 0};
  /** In DER, this bit says that the rest of the byte counts the bytes of a length. */
  private static final int LONG_LENGTH = 0x80;

  private Pem() {}

  /** Returns at least one certificate. The characters of a text without blocks are taken as bytes of DER. */
  static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
    var factory = CertificateFactory.getInstance("X.509");
    var found = new ArrayList<X509Certificate>();
    try {
      for (MatchResult block : blocks(text, "CERTIFICATE")) {
        found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(bytes(block))));
      }
      if (found.isEmpty()) {
        factory.generateCertificates(new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1)))
            .forEach(certificate -> found.add((X509Certificate) certificate));
      }
    } catch (CertificateException damaged) {
      throw new CertificateException("it has no certificate in PEM, or a damaged one (" + damaged.getMessage() + ")");
    }
    if (found.isEmpty()) {
      throw new CertificateException("it has no certificate in PEM");
    }
    return found;
  }

  /** Returns the private key in the text if it belongs to the public one, and otherwise null. */
  static PrivateKey privateKey(String text, PublicKey partner) throws GeneralSecurityException {
    MatchResult block = blocks(text, "PRIVATE KEY").stream().findFirst()
        .orElseThrow(() -> new GeneralSecurityException("it has no private key in PEM"));
    if (block.group().contains("ENCRYPTED")) {
      throw new GeneralSecurityException("the key is encrypted: decrypt it with `openssl pkey`");
    }
    // Java reads only PKCS#8. That wraps a key of PKCS#1 or SEC1, and names the same algorithm as the public key does.
    byte[] pkcs8 = block.group(1).equals("PRIVATE KEY") ? bytes(block)
        : der(SEQUENCE, VERSION_0, firstElement(partner.getEncoded()), der(OCTET_STRING, bytes(block)));
    var factory = KeyFactory.getInstance(partner.getAlgorithm());
    try {
      PrivateKey key = factory.generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      return isPair(key, partner) ? key : null;
    } catch (GeneralSecurityException ofAnotherKind) {
      return null;
    }
  }

  private static boolean isPair(PrivateKey key, PublicKey partner) throws GeneralSecurityException {
    if (key instanceof RSAKey rsa) {
      return rsa.getModulus().equals(((RSAKey) partner).getModulus());
    }
    var signature = Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
    signature.initSign(key);
    signature.update(partner.getEncoded());
    byte[] signed = signature.sign();
    signature.initVerify(partner);
    signature.update(partner.getEncoded());
    return signature.verify(signed);
  }

  private static List<MatchResult> blocks(String text, String endOfLabel) {
    return BLOCK.matcher(text).results().filter(block -> block.group(1).endsWith(endOfLabel)).toList();
  }

  private static byte[] bytes(MatchResult block) throws GeneralSecurityException {
    try {
      return Base64.getDecoder().decode(block.group(2).replaceAll("\\s", ""));
    } catch (IllegalArgumentException damaged) {
      throw new GeneralSecurityException("its block " + block.group(1) + " is damaged");
    }
  }

  /** Returns the first element of a sequence in DER, with its tag and length. */
  private static byte[] firstElement(byte[] sequence) {
    int start = contentAt(sequence, 0);
    int content = contentAt(sequence, start);
    int length = 0;
    for (int at = Math.min(start + 2, content - 1); at < content; at++) {
      length = length << Byte.SIZE | Byte.toUnsignedInt(sequence[at]);
    }
    return Arrays.copyOfRange(sequence, start, content + length);
  }

  private static int contentAt(byte[] der, int element) {
    int length = Byte.toUnsignedInt(der[element + 1]);
    return element + 2 + (length < LONG_LENGTH ? 0 : length - LONG_LENGTH);
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    var out = new ByteArrayOutputStream();
    out.write(tag);
    int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length | 1) / Byte.SIZE;
    if (length >= LONG_LENGTH) {
      out.write(LONG_LENGTH | lengthBytes);
    }
    for (int at = lengthBytes - 1; at >= 0; at--) {
      out.write(length >> at * Byte.SIZE);
    }
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }
}
