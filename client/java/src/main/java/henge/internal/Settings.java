package henge.internal;

import java.util.List;
import java.util.concurrent.Executor;

/**
 * How a client reaches its nodes, and where it runs the application's code.
 *
 * @param executor null for the client's own threads
 */
public record Settings(List<String> endpoints, boolean endpointsOnly, String cluster, double connectTimeout,
    double failoverTimeout, Credentials.Sources credentials, Executor executor, System.Logger logger) {}
