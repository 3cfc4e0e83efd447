/**
 * Not for applications: the connections and threads of a client, which may change with any release. Unless a class says
 * otherwise, only the I/O thread uses it.
 */
package henge.internal;
