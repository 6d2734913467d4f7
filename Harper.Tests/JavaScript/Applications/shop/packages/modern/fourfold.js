import { twice } from 'plain';

export default (n) => twice(twice(n));
