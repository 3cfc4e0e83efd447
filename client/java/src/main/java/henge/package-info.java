/** The Java SDK of Henge. Make a {@link henge.HengeClient}, and make calls on its {@link henge.Bucket}s. */
package henge;
