exports.twice = (n) => n * require('./factor.json').by;
