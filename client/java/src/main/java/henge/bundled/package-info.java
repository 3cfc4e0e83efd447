/**
 * Not for applications. This package alone uses gRPC's runtime, Netty and Gson. The build links it to private copies of
 * them (see pom.xml), so none of their types may appear in a public signature here.
 */
package henge.bundled;
