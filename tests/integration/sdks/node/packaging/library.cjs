// Stands for a library that loads the SDK with require().
module.exports = { ...require("henge-client") };
