// Linked with one whole library. Only the linking matters.
int main() { return 0; }
