package henge.internal;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Checks the certificate of a node whose name has an underscore, as the names of containers often do. Java's own check
 * refuses such a name before it looks at the certificate. So Java checks the chain, and this class the name.
 */
final class Trust extends X509ExtendedTrustManager {
  private static final int DNS_NAME = 2;

  private final X509ExtendedTrustManager authorities;
  private final String host;

  private Trust(X509ExtendedTrustManager authorities, String host) {
    this.authorities = authorities;
    this.host = host;
  }

  /** Returns Java's own check, with these authorities. */
  static X509ExtendedTrustManager of(List<X509Certificate> authorities) throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (X509Certificate authority : authorities) {
      store.setCertificateEntry("authority-" + store.size(), authority);
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }

  static X509ExtendedTrustManager forHost(X509ExtendedTrustManager authorities, String host) {
    return host.contains("_") ? new Trust(authorities, host) : authorities;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String keyExchange) throws CertificateException {
    authorities.checkServerTrusted(chain, keyExchange);
    Collection<List<?>> names = Objects.requireNonNullElse(chain[0].getSubjectAlternativeNames(), List.of());
    if (names.stream().noneMatch(name -> name.get(0).equals(DNS_NAME) && matches((String) name.get(1)))) {
      throw new CertificateException("it doesn't name " + host);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String keyExchange, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, keyExchange);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String keyExchange, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, keyExchange);
  }

  /** A wildcard stands for the whole first label, and for no more. */
  private boolean matches(String certified) {
    int dot = host.indexOf('.');
    return certified.equalsIgnoreCase(host) || (dot > 0 && certified.equalsIgnoreCase("*" + host.substring(dot)));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.getAcceptedIssuers();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyExchange) throws CertificateException {
    throw new CertificateException("a client accepts no connections");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyExchange, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, keyExchange);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyExchange, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, keyExchange);
  }
}
